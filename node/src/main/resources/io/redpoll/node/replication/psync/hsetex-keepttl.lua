-- HSETEX key KEEPTTL FIELDS numfields field value ...
local hasFieldExpiry = knows('HPEXPIRETIME')
for i = 7, #ARGV, 2 do
  local expiresAt = hasFieldExpiry and redis.call('HPEXPIRETIME', key, 'FIELDS', 1, ARGV[i])[1] or -1
  redis.call('HSET', key, ARGV[i], ARGV[i + 1])
  if expiresAt > 0 then
    redis.call('HPEXPIREAT', key, string.format('%.0f', expiresAt), 'FIELDS', 1, ARGV[i])
  end
end
