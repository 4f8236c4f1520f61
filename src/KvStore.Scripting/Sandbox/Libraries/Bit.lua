-- The library bit (Lua BitOp): operations on 32 bits, whose results are signed.

local tointeger = math.tointeger

-- Any number, modulo 2^32.
local function bits(value)
  local number = tonumber(value)
  if not number then
    error('number expected, got ' .. type(value), 3)
  end
  return tointeger(number) and tointeger(number) & 0xFFFFFFFF or (tointeger(math.floor(number + 0.5) % 0x100000000) or 0)
end

-- A floating point number: a product of integers would wrap where Lua 5.1 rounds.
local function signed(value)
  value = value & 0xFFFFFFFF
  return (value < 0x80000000 and value or value - 0x100000000) + 0.0
end

local function fold(combine)
  return function(first, ...)
    local result = bits(first)
    for i = 1, select('#', ...) do
      result = combine(result, bits((select(i, ...))))
    end
    return signed(result)
  end
end

local bit = {
  band = fold(function(a, b) return a & b end),
  bor = fold(function(a, b) return a | b end),
  bxor = fold(function(a, b) return a ~ b end),
}

function bit.tobit(value) return signed(bits(value)) end
function bit.bnot(value) return signed(~bits(value)) end
function bit.lshift(value, count) return signed(bits(value) << (bits(count) & 31)) end
function bit.rshift(value, count) return signed(bits(value) >> (bits(count) & 31)) end
function bit.arshift(value, count) return signed(bits(value)) // (1 << (bits(count) & 31)) end

function bit.rol(value, count)
  value, count = bits(value), bits(count) & 31
  return signed((value << count) | (value >> (32 - count)))
end

function bit.ror(value, count)
  return bit.rol(value, 32 - (bits(count) & 31))
end

function bit.bswap(value)
  return signed((string.unpack('<I4', string.pack('>I4', bits(value)))))
end

function bit.tohex(value, digits)
  local count = digits and signed(bits(digits)) or 8
  local letters = count < 0 and '%08X' or '%08x'
  count = math.min(math.abs(count), 8)
  return string.sub(string.format(letters, bits(value)), 9 - count)
end

return bit
