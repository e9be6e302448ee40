-- BITOP DIFF|DIFF1|ANDOR|ONE destkey key key ...
-- NOT is of no use here, because it does not pad a short string.
local operation, first = ARGV[3]:upper(), ARGV[5]
local any, several, both = 'redpoll:bitop:any', 'redpoll:bitop:several', 'redpoll:bitop:both'
local function bitop(...)
  redis.call('BITOP', ...)
end
for i = operation == 'ONE' and 5 or 6, #ARGV do
  if operation == 'ONE' then
    bitop('AND', both, any, ARGV[i])
    bitop('OR', several, several, both)
  end
  bitop('OR', any, any, ARGV[i])
end
if operation == 'ONE' then
  bitop('XOR', key, any, several)
elseif operation == 'ANDOR' then
  bitop('AND', key, first, any)
else
  bitop('AND', both, first, any)
  bitop('XOR', key, operation == 'DIFF' and first or any, both)
end
redis.call('DEL', any, several, both)
