-- The beginning of every fallback: runs the command itself if the server knows the one that ARGV[1] names.
local function knows(name)
  return redis.call('COMMAND', 'INFO', name)[1]
end
if knows(ARGV[1]) then
  redis.call(unpack(ARGV, 2))
  return
end
local key = KEYS[1]
