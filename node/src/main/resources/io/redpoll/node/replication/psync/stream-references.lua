-- How consumer groups refer to the entries of a stream.
local groups = {}
for i, fields in ipairs(redis.call('XINFO', 'GROUPS', key)) do
  groups[i] = {}
  for j = 1, #fields, 2 do
    groups[i][fields[j]] = fields[j + 1]
  end
end

-- Pads both parts of an id, because a Lua number cannot hold them.
local function sortable(id)
  local ms, seq = id:match('(%d+)-?(%d*)')
  return (('0'):rep(20) .. ms):sub(-20) .. (('0'):rep(20) .. seq):sub(-20)
end

local function isNeeded(id)
  for _, group in ipairs(groups) do
    if sortable(id) > sortable(group['last-delivered-id']) or redis.call('XPENDING', key, group.name, id, id, 1)[1] then
      return true
    end
  end
end

local function acknowledgeInAllGroups(id)
  for _, group in ipairs(groups) do
    redis.call('XACK', key, group.name, id)
  end
end
