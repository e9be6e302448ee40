-- XDELEX key policy IDS numids id ...
-- XACKDEL key group policy IDS numids id ...
local group = ARGV[2]:upper() == 'XACKDEL' and ARGV[4]
local policyIndex = group and 5 or 4
local policy = ARGV[policyIndex]
for i = policyIndex + 3, #ARGV do
  local id = ARGV[i]:find('-') and ARGV[i] or ARGV[i] .. '-0'
  if not group or redis.call('XACK', key, group, id) == 1 then
    if policy == 'DELREF' then
      acknowledgeInAllGroups(id)
    end
    if policy ~= 'ACKED' or not isNeeded(id) then
      redis.call('XDEL', key, id)
    end
  end
end
