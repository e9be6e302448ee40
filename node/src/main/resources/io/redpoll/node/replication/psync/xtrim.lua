-- XTRIM key DELREF|ACKED MAXLEN|MINID =|~ threshold [LIMIT count]
local policy, isByMinId, threshold = ARGV[4], ARGV[5] == 'MINID', ARGV[7]
local left = isByMinId and math.huge or redis.call('XLEN', key) - threshold
if ARGV[9] and ARGV[9] ~= '0' then
  left = math.min(left, tonumber(ARGV[9]))
end
local entry = redis.call('XRANGE', key, '-', '+', 'COUNT', 1)[1]
while entry and left > 0 and not (isByMinId and sortable(entry[1]) >= sortable(threshold)) do
  local id = entry[1]
  if policy == 'DELREF' then
    acknowledgeInAllGroups(id)
    left = left - 1
  elseif not isNeeded(id) then
    redis.call('XDEL', key, id)
    left = left - 1
  end
  entry = redis.call('XRANGE', key, id, '+', 'COUNT', 2)
  entry = entry[1] and entry[1][1] == id and entry[2] or entry[1] and entry[1][1] ~= id and entry[1]
end
if policy == 'DELREF' then
  redis.call('XTRIM', key, ARGV[5], threshold)
end
