-- The library cmsgpack: MessagePack as strings, a table with the keys 1 to n as an array and any other as a map.

local pack, unpack, byte, sub = string.pack, string.unpack, string.byte, string.sub
local typeofnumber, tointeger = math.type, math.tointeger

-- A table within a table within …: what lies deeper is written as nil, which ends circles too.
local MaxDepth = 16

local function packInteger(value)
  if value >= 0 then
    return value < 0x80 and pack('B', value) or value < 0x100 and pack('BB', 0xCC, value)
      or value < 0x10000 and pack('>BI2', 0xCD, value) or value < 0x100000000 and pack('>BI4', 0xCE, value)
      or pack('>BI8', 0xCF, value)
  end
  return value >= -0x20 and pack('b', value) or value >= -0x80 and pack('Bb', 0xD0, value)
    or value >= -0x8000 and pack('>Bi2', 0xD1, value) or value >= -0x80000000 and pack('>Bi4', 0xD2, value)
    or pack('>Bi8', 0xD3, value)
end

local function packNumber(value)
  local integer = tointeger(value)
  if integer then
    return packInteger(integer)
  end
  local short = pack('>f', value)
  return unpack('>f', short) == value and '\xCA' .. short or '\xCB' .. pack('>d', value)
end

local function packString(value)
  local length = #value
  return (length < 0x20 and pack('B', 0xA0 | length) or length < 0x100 and pack('BB', 0xD9, length)
    or length < 0x10000 and pack('>BI2', 0xDA, length) or pack('>BI4', 0xDB, length)) .. value
end

local function packHead(count, short, long)
  return count < 0x10 and pack('B', short | count) or count < 0x10000 and pack('>BI2', long, count)
    or pack('>BI4', long + 1, count)
end

-- The number of values where the keys are 1 to n, and the number of pairs.
local function measure(list)
  local count, greatest = 0, 0
  for key in next, list do
    count = count + 1
    if typeofnumber(key) ~= 'integer' or key < 1 then
      greatest = nil
    elseif greatest and key > greatest then
      greatest = key
    end
  end
  return greatest == count and count or nil, count
end

local function write(parts, value, depth)
  local kind = type(value)
  if kind == 'string' then
    parts[#parts + 1] = packString(value)
  elseif kind == 'number' then
    parts[#parts + 1] = packNumber(value)
  elseif kind == 'boolean' then
    parts[#parts + 1] = value and '\xC3' or '\xC2'
  elseif kind ~= 'table' or depth == MaxDepth then
    parts[#parts + 1] = '\xC0'
  else
    local length, count = measure(value)
    if length then
      parts[#parts + 1] = packHead(length, 0x90, 0xDC)
      for i = 1, length do
        write(parts, value[i], depth + 1)
      end
      return
    end
    parts[#parts + 1] = packHead(count, 0x80, 0xDE)
    for key, item in next, value do
      write(parts, key, depth + 1)
      write(parts, item, depth + 1)
    end
  end
end

local read

local function readArray(data, at, count)
  local list = {}
  for i = 1, count do
    list[i], at = read(data, at)
  end
  return list, at
end

local function readMap(data, at, count)
  local map = {}
  for _ = 1, count do
    local key, value
    key, at = read(data, at)
    value, at = read(data, at)
    if key ~= nil then
      map[key] = value
    end
  end
  return map, at
end

local function need(data, at, bytes)
  if #data - at + 1 < bytes then
    error({ text = 'Missing bytes in input.' }, 0)
  end
end

local function readString(data, at, length)
  need(data, at, length)
  return sub(data, at, at + length - 1), at + length
end

local numbers = {
  [0xCA] = '>f', [0xCB] = '>d', [0xCC] = '>I1', [0xCD] = '>I2', [0xCE] = '>I4', [0xCF] = '>I8',
  [0xD0] = '>i1', [0xD1] = '>i2', [0xD2] = '>i4', [0xD3] = '>i8',
}

-- What has its length in one, two or four bytes behind its first one.
local lengths = {
  [0xC4] = { '>I1', readString }, [0xC5] = { '>I2', readString }, [0xC6] = { '>I4', readString },
  [0xD9] = { '>I1', readString }, [0xDA] = { '>I2', readString }, [0xDB] = { '>I4', readString },
  [0xDC] = { '>I2', readArray }, [0xDD] = { '>I4', readArray },
  [0xDE] = { '>I2', readMap }, [0xDF] = { '>I4', readMap },
}

-- Returns the value that begins at a place, and the place behind it.
function read(data, at)
  need(data, at, 1)
  local kind = byte(data, at)
  at = at + 1
  if kind < 0x80 then
    return kind, at
  elseif kind >= 0xE0 then
    return kind - 0x100, at
  elseif kind < 0x90 then
    return readMap(data, at, kind & 0x0F)
  elseif kind < 0xA0 then
    return readArray(data, at, kind & 0x0F)
  elseif kind < 0xC0 then
    return readString(data, at, kind & 0x1F)
  elseif kind == 0xC0 then
    return nil, at
  elseif kind == 0xC2 or kind == 0xC3 then
    return kind == 0xC3, at
  end
  local number = numbers[kind]
  if number then
    need(data, at, string.packsize(number))
    local value, after = unpack(number, data, at)
    return value * 1.0, after
  end
  local sized = lengths[kind]
  if not sized then
    error({ text = 'Bad data format in input.' }, 0)
  end
  need(data, at, string.packsize(sized[1]))
  local length
  length, at = unpack(sized[1], data, at)
  return sized[2](data, at, length)
end

local function readAll(data, limit, offset)
  if type(data) ~= 'string' then
    error('bad argument #1 (string expected, got ' .. type(data) .. ')', 3)
  elseif offset < 0 or limit < 0 then
    error('Invalid request to unpack with offset of ' .. offset .. ' and limit of ' .. limit .. '.', 3)
  elseif offset > #data then
    error('Start offset ' .. offset .. ' greater than input length ' .. #data .. '.', 3)
  end
  local results, count, at = {}, 0, offset + 1
  while at <= #data and count < limit do
    local isRead, value, behind = pcall(read, data, at)
    if not isRead then
      error(type(value) == 'table' and value.text or value, 3)
    end
    count = count + 1
    results[count], at = value, behind
  end
  return results, count, at > #data and -1 or at - 1
end

local cmsgpack = { _NAME = 'cmsgpack', _VERSION = 'lua-cmsgpack 0.4.0' }

function cmsgpack.pack(...)
  local count = select('#', ...)
  if count == 0 then
    error("bad argument #0 to 'pack' (MessagePack pack needs input.)", 2)
  end
  local parts = {}
  for i = 1, count do
    write(parts, (select(i, ...)), 0)
  end
  return table.concat(parts)
end

function cmsgpack.unpack(data)
  local results, count = readAll(data, math.maxinteger, 0)
  return table.unpack(results, 1, count)
end

function cmsgpack.unpack_one(data, offset)
  local results, count, behind = readAll(data, 1, tointeger(offset) or 0)
  return behind, table.unpack(results, 1, count)
end

function cmsgpack.unpack_limit(data, limit, offset)
  local results, count, behind = readAll(data, tointeger(limit), tointeger(offset) or 0)
  return behind, table.unpack(results, 1, count)
end

return cmsgpack
