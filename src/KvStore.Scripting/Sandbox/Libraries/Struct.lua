-- The library struct: C structures as strings. Its formats are those of string.pack with other letters, and with sizes that the string
-- itself may tell.

local pack, unpack, size = string.pack, string.unpack, string.packsize

local letters = { b = 'i1', B = 'I1', h = 'i2', H = 'I2', l = 'i8', L = 'I8', T = 'I8', f = 'f', d = 'd', x = 'x' }

-- What "!" alone aligns to: the greatest alignment of C's types.
local MaxAlignment = 8

-- How many bytes lie before a value of a size, at a place that counts from 0, so that it is aligned as C aligns it.
local function padding(place, bytes, alignment)
  bytes = math.max(math.min(bytes, alignment), 1)
  return (bytes - (place & (bytes - 1))) & (bytes - 1)
end

-- Calls body for each part of a format with its letter, its length, its alignment, and the name that string.pack has for it. The length is
-- nil for a string that ends in a zero, and 0 for one that tells it elsewhere.
local function each(format, body)
  local order, alignment, at = '<', 1, 1
  while at <= #format do
    local letter = string.sub(format, at, at)
    local digits = string.match(format, '^%d*', at + 1)
    at = at + 1
    if letter == '<' or letter == '>' then
      order = letter
    elseif letter == '!' then
      at = at + #digits
      alignment = math.tointeger(tonumber(digits)) or MaxAlignment
      if alignment & (alignment - 1) ~= 0 then
        error('alignment ' .. alignment .. ' is not a power of 2', 3)
      end
    elseif letter == 'i' or letter == 'I' then
      at = at + #digits
      local length = math.tointeger(tonumber(digits)) or 4
      body(letter, length, alignment, order .. letter .. length)
    elseif letter == 'c' then
      at = at + #digits
      body(letter, math.tointeger(tonumber(digits)) or 1, 1)
    elseif letter == 's' then
      body(letter, nil, 1, 'z')
    elseif letters[letter] then
      body(letter, size(letters[letter]), alignment, order .. letters[letter])
    elseif letter ~= ' ' then
      error("invalid format option '" .. letter .. "'", 3)
    end
  end
end

local struct = {}

function struct.pack(format, ...)
  local values, at, parts, place = { ... }, 0, {}, 0
  local function add(part)
    parts[#parts + 1], place = part, place + #part
  end
  each(format, function(letter, length, alignment, name)
    add(string.rep('\0', padding(place, length or 1, alignment)))
    if letter == 'x' then
      add('\0')
      return
    end
    at = at + 1
    local value = values[at]
    if letter == 'c' then
      if length > #value then
        error('string too short', 3)
      end
      add(length == 0 and value or string.sub(value, 1, length))
    elseif letter == 's' or letter == 'f' or letter == 'd' then
      add(pack(name, value))
    else
      -- As C does it: what is too great loses its upper bits.
      value = tonumber(value)
      value = value >= 2 ^ 63 and value - 2 ^ 64 or value
      value = math.tointeger(value < 0 and math.ceil(value) or math.floor(value)) or 0
      local bits = length < 8 and value & ((1 << (8 * length)) - 1) or value
      add(pack(string.gsub(name, 'i', 'I'), bits))
    end
  end)
  return table.concat(parts)
end

function struct.unpack(format, data, first)
  local at, results = math.tointeger(first) or 1, {}
  each(format, function(letter, length, alignment, name)
    at = at + padding(at - 1, length or 1, alignment)
    if length == 0 then
      length = math.tointeger(table.remove(results)) or error("format 'c0' needs a previous size", 3)
    end
    if length and #data - at + 1 < length then
      error("bad argument #2 to 'unpack' (data string too short)", 3)
    end
    if letter == 'c' then
      results[#results + 1] = string.sub(data, at, at + length - 1)
      at = at + length
    elseif letter == 'x' then
      at = at + 1
    else
      local value
      value, at = unpack(name, data, at)
      if math.type(value) == 'integer' then
        -- Lua 5.4 reads the upper half of the unsigned 64-bit range as negative.
        value = value < 0 and string.find(name, 'I') and (value >> 32) * 2 ^ 32 + (value & 0xFFFFFFFF) or value + 0.0
      end
      results[#results + 1] = value
    end
  end)
  results[#results + 1] = at
  return table.unpack(results)
end

function struct.size(format)
  local total = 0
  each(format, function(letter, length, alignment)
    if not length or length == 0 then
      error("bad argument #1 to 'size' (option '" .. letter .. (length and '0' or '') .. "' has no fixed size)", 3)
    end
    total = total + padding(total, length, alignment) + length
  end)
  return total
end

return struct
