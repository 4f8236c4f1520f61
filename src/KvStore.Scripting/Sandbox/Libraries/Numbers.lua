-- The library math of Lua 5.1.

local host = ...
local select, tonumber, type, typeofnumber = select, tonumber, type, math.type
local whole, refuseArgument = host.conversions.whole, host.conversions.refuseArgument

local numbers = { pow = function(base, exponent) return base ^ exponent end }

for _, name in ipairs({ 'acos', 'asin', 'cos', 'deg', 'exp', 'huge', 'pi', 'rad', 'sin', 'sqrt', 'tan' }) do
  numbers[name] = math[name]
end

local function float(value, index, name)
  local number = tonumber(value)
  if not number then
    error(string.format("bad argument #%d to '%s' (number expected, got %s)", index, name, type(value)))
  end
  return number * 1.0
end

local function operand(value, index, name)
  return typeofnumber(value) and value or float(value, index, name)
end

-- Results are floating point numbers, because a product of integers would wrap where Lua 5.1 rounds. Only an integer
-- that would lose digits stays one. The addition also turns -0 into 0.
local MaxExact = 1 << 53

local function result(number)
  return (number > MaxExact or number < -MaxExact) and number or number + 0.0
end

function numbers.abs(value) return result(math.abs(operand(value, 1, 'abs'))) end
function numbers.floor(value) return result(operand(value, 1, 'floor') // 1) end
function numbers.ceil(value) return result(-(-operand(value, 1, 'ceil') // 1)) end

function numbers.fmod(value, divisor)
  value, divisor = operand(value, 1, 'fmod'), operand(divisor, 2, 'fmod')
  -- An integer zero would raise an error.
  return result(math.fmod(value, divisor == 0 and 0.0 or divisor))
end

numbers.mod = numbers.fmod

function numbers.modf(value)
  value = operand(value, 1, 'modf')
  local integral, fraction = math.modf(value)
  return result(typeofnumber(value) == 'integer' and integral or integral * 1.0), fraction
end

-- Lua 5.4 compares strings as text here.
for _, name in ipairs({ 'max', 'min' }) do
  local choose = math[name]
  numbers[name] = function(...)
    local values, count = { ... }, select('#', ...)
    for i = 1, count do
      values[i] = tonumber(values[i]) or refuseArgument(i, name, 'number', values[i])
    end
    return choose(table.unpack(values, 1, count))
  end
end

function numbers.atan(value) return math.atan(value) end
function numbers.atan2(y, x) return math.atan(y, x) end
function numbers.log(value) return math.log(value) end
function numbers.log10(value) return math.log(value, 10) end
function numbers.cosh(value) return (math.exp(value) + math.exp(-value)) / 2 end
function numbers.sinh(value) return (math.exp(value) - math.exp(-value)) / 2 end
function numbers.ldexp(value, exponent) return value * 2.0 ^ whole(exponent) end

function numbers.tanh(value)
  local square = math.exp(-2 * math.abs(value))
  return (value < 0 and -1 or 1) * (1 - square) / (1 + square)
end

function numbers.frexp(value)
  if value == 0 or value ~= value or value == math.huge or value == -math.huge then
    return value, 0
  end
  local exponent = math.floor(math.log(math.abs(value), 2)) + 1
  local fraction = value / 2.0 ^ exponent
  if math.abs(fraction) >= 1 then
    return fraction / 2, exponent + 1
  elseif math.abs(fraction) < 0.5 then
    return fraction * 2, exponent - 1
  end
  return fraction, exponent
end

-- Redis has the generator of POSIX's lrand48, so that a seed gives the same numbers everywhere.
local randomState = host.seed

function numbers.randomseed(seed)
  randomState = ((whole(tonumber(seed)) & 0xFFFFFFFF) << 16) | 0x330E
end

function numbers.random(...)
  randomState = (randomState * 0x5DEECE66D + 0xB) & 0xFFFFFFFFFFFF
  local share = ((randomState >> 17) % 0x7FFFFFFF) / 0x7FFFFFFF
  local count = select('#', ...)
  if count == 0 then
    return share
  elseif count > 2 then
    error('wrong number of arguments', 2)
  end
  local first, last = ...
  first, last = whole(tonumber(first)), whole(tonumber(last))
  if count == 1 then
    first, last = 1, first
  end
  if first > last then
    error("bad argument #" .. count .. " to 'random' (interval is empty)", 2)
  end
  return share * (last - first + 1) // 1 + first
end

return numbers
