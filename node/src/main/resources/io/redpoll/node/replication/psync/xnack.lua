-- XNACK key group SILENT|FAIL|FATAL IDS numids id ... [RETRYCOUNT count] [FORCE]
-- An older server has no pending entries without an owner, so a consumer with an empty name gets them.
local group, mode, highest = ARGV[4], ARGV[5]:upper(), '9223372036854775807'
local ids, givenCount, isForced = {}, nil, false
local i = 6
while i <= #ARGV do
  local option = ARGV[i]:upper()
  if option == 'IDS' then
    ids = {unpack(ARGV, i + 2, i + 1 + ARGV[i + 1])}
    i = i + 1 + #ids
  elseif option == 'RETRYCOUNT' then
    i = i + 1
    givenCount = ARGV[i]
  else
    isForced = true
  end
  i = i + 1
end
for _, text in ipairs(ids) do
  local id = text:find('-') and text or text .. '-0'
  local pending = redis.call('XPENDING', key, group, id, id, 1)[1]
  -- XCLAIM would remove the pending entry of a deleted one.
  if (pending or isForced) and redis.call('XRANGE', key, id, id)[1] then
    local count = math.max(0, (pending and pending[4] or 0) - (mode == 'SILENT' and 1 or 0))
    count = givenCount or (mode == 'FATAL' or count > 2 ^ 53) and highest or string.format('%.0f', count)
    redis.call('XCLAIM', key, group, '', 0, id, 'TIME', 0, 'RETRYCOUNT', count, 'FORCE', 'JUSTID')
  end
end
