-- The library table of Lua 5.1. Tables are as long as it sees them: metatables have no say.

local host = ...
local next, rawlen, select, type, typeofnumber = next, rawlen, select, type, math.type
local whole, subject, refuseArgument = host.conversions.whole, host.conversions.subject, host.conversions.refuseArgument
local refuseProtected = host.refuseProtected

local lists = { getn = function(list) return rawlen(list) end }

function lists.insert(list, ...)
  refuseProtected(list)
  local count = select('#', ...)
  local place = rawlen(list) + 1
  if count == 1 then
    list[place] = (...)
    return
  elseif count ~= 2 then
    error("wrong number of arguments to 'insert'", 2)
  end
  local wanted, value = ...
  wanted = typeofnumber(whole(wanted)) and whole(wanted) or refuseArgument(2, 'insert', 'number', wanted)
  for i = place, wanted + 1, -1 do
    list[i] = list[i - 1]
  end
  list[wanted] = value
end

function lists.remove(list, place)
  local last = rawlen(list)
  place = place == nil and last or typeofnumber(whole(place)) and whole(place) or refuseArgument(2, 'remove', 'number', place)
  if place < 1 or place > last then
    return
  end
  local removed = list[place]
  for i = place, last - 1 do
    list[i] = list[i + 1]
  end
  list[last] = nil
  return removed
end

function lists.concat(list, separator, first, last)
  first, last = whole(first) or 1, whole(last) or rawlen(list)
  for i = first, last do
    if typeofnumber(list[i]) then
      local copy = {}
      for j = first, last do
        copy[j] = subject(list[j])
      end
      list = copy
      break
    elseif list[i] == nil then
      break
    end
  end
  return table.concat(list, subject(separator), first, last)
end

-- C sorts without checking the time, unless it calls a Lua function to compare. This many elements and bytes of
-- strings, together, are sorted in milliseconds.
local QuickSortSize = 100000

local function isQuickToSort(list)
  local size = rawlen(list)
  for i = 1, size do
    if size > QuickSortSize then
      break
    elseif type(list[i]) == 'string' then
      size = size + #list[i]
    end
  end
  return size <= QuickSortSize
end

local function ascending(first, second)
  return first < second
end

function lists.sort(list, isLess)
  refuseProtected(list)
  if type(list) == 'table' and getmetatable(list) then
    -- C would take the length from __len, and so sort more than isQuickToSort has seen.
    local copy, length = {}, rawlen(list)
    for i = 1, length do
      copy[i] = list[i]
    end
    lists.sort(copy, isLess)
    for i = 1, length do
      list[i] = copy[i]
    end
    return
  end
  local compare = isLess
  if isLess == nil and not isQuickToSort(list) then
    compare = ascending
  elseif type(isLess) == 'function' and debug.getinfo(isLess, 'S').what == 'C' then
    compare = function(first, second) return isLess(first, second) end
  end
  return table.sort(list, compare)
end

function lists.maxn(list)
  local greatest = 0
  for key in next, list do
    if typeofnumber(key) and key > greatest then
      greatest = key
    end
  end
  return greatest
end

function lists.foreach(list, body)
  for key, value in next, list do
    local result = body(key, value)
    if result ~= nil then
      return result
    end
  end
end

function lists.foreachi(list, body)
  for i = 1, rawlen(list) do
    local result = body(i, list[i])
    if result ~= nil then
      return result
    end
  end
end

return lists
