-- The library string of Lua 5.1, and what strings that spell numbers can be calculated with.

local host = ...
local select, tonumber, type, typeofnumber, format = select, tonumber, type, math.type, string.format
local whole, subject, refuseArgument = host.conversions.whole, host.conversions.subject, host.conversions.refuseArgument

local strings = {}

for _, name in ipairs({ 'len', 'lower', 'reverse', 'upper' }) do
  local plain = string[name]
  strings[name] = function(value)
    return plain(subject(value))
  end
end

local byte, char, rep, sub = string.byte, string.char, string.rep, string.sub

function strings.char(...)
  local codes = { ... }
  for i = 1, #codes do
    codes[i] = whole(codes[i])
  end
  return char(table.unpack(codes))
end

function strings.byte(value, first, last)
  return byte(subject(value), whole(first), whole(last))
end

function strings.sub(value, first, last)
  return sub(subject(value), whole(first), whole(last))
end

function strings.rep(value, count)
  -- Lua repeats an empty string as often as it is told.
  return value == '' and '' or rep(subject(value), whole(count))
end

-- What it returns is of no use: no such text is compiled.
function strings.dump(body)
  return string.dump(body)
end

-- What string.format makes of its arguments, by the letter behind the "%". Lua 5.4 wants an integer where it prints one.

local function asInteger(value)
  local integer = whole(value)
  if typeofnumber(integer) == 'float' then
    return math.mininteger
  end
  return integer
end

local function asUnsigned(value)
  local integer = whole(value)
  if typeofnumber(integer) == 'float' and integer >= 2 ^ 63 then
    return integer < 2 ^ 64 and whole(integer - 2 ^ 64) or 0
  end
  return asInteger(integer)
end

-- A value whose kind is the one that is asked for stays as it is.
local asText = { kindOf = type, kind = 'string', convert = subject, expected = 'string' }
local asWhole = { kindOf = typeofnumber, kind = 'integer', convert = asInteger, expected = 'number' }
local asNumber = { kindOf = type, kind = 'number', convert = tonumber, expected = 'number' }
local conversions = { s = asText, q = asText }
for letter in string.gmatch('cdi', '.') do
  conversions[letter] = asWhole
end
for letter in string.gmatch('ouxX', '.') do
  conversions[letter] = { kindOf = typeofnumber, kind = 'integer', convert = asUnsigned, expected = 'number' }
end
for letter in string.gmatch('eEfgG', '.') do
  conversions[letter] = asNumber
end

-- Flags that C ignores for a conversion, and Lua 5.4 refuses.
local idleFlags = { c = '[+ #0]', s = '[+ #0]', d = '#', i = '#', u = '[+ #]', o = '[+ ]', x = '[+ ]', X = '[+ ]' }

-- What each pattern asks for, so that one is read only once: the conversions, and the pattern as Lua 5.4 takes it.
local MaxLayouts, MaxKeptPattern = 200, 200
local layouts, layoutCount = {}, 0

local function layoutOf(pattern)
  local layout = {}
  layout.pattern = string.gsub(pattern, '%%([-+ #0]*)(%d*)(%.?%d*)(.)', function(flags, width, precision, letter)
    if letter == '%' then
      return nil
    end
    layout[#layout + 1] = conversions[letter] or error("invalid option '%" .. letter .. "' to 'format'", 5)
    if letter == 'q' then
      return '%q'
    end
    flags = idleFlags[letter] and string.gsub(flags, idleFlags[letter], '') or flags
    return '%' .. flags .. width .. (letter == 'c' and '' or precision) .. letter
  end)
  if #pattern <= MaxKeptPattern then
    if layoutCount == MaxLayouts then
      layouts, layoutCount = {}, 0
    end
    layouts[pattern], layoutCount = layout, layoutCount + 1
  end
  return layout
end

-- Each conversion may read a long string and write nothing. Beyond this many, C gets them one at a time, so that the
-- time is checked in between.
local MaxConversionsAtOnce = 32

local function formatEach(pattern, arguments, count)
  local i = 0
  return (string.gsub(pattern, '%%[-+ #0]*%d*%.?%d*.?', function(conversion)
    if conversion == '%%' then
      return '%'
    end
    i = i + 1
    return i <= count and format(conversion, arguments[i]) or error('bad argument #' .. i + 1 .. " to 'format' (no value)")
  end))
end

function strings.format(pattern, ...)
  local layout = layouts[pattern]
  if not layout then
    if type(subject(pattern)) ~= 'string' then
      refuseArgument(1, 'format', 'string', pattern)
    end
    layout = layoutOf(subject(pattern))
  end
  local arguments, isChanged = { ... }, false
  for i = 1, #layout do
    local conversion, value = layout[i], arguments[i]
    if conversion.kindOf(value) ~= conversion.kind then
      if i > select('#', ...) then
        break
      end
      arguments[i], isChanged = conversion.convert(value), true
      if type(arguments[i]) ~= conversion.expected then
        refuseArgument(i + 1, 'format', conversion.expected, value)
      end
    end
  end
  if #layout > MaxConversionsAtOnce then
    return formatEach(layout.pattern, arguments, select('#', ...))
  elseif isChanged then
    return format(layout.pattern, table.unpack(arguments, 1, select('#', ...)))
  end
  return format(layout.pattern, ...)
end

for name, search in next, host.include('Patterns')(host) do
  strings[name] = search
end
strings.gfind = strings.gmatch

-- The results are floating point numbers, as those of tonumber.
for name, calculate in next, {
  __add = function(a, b) return a + b end,
  __sub = function(a, b) return a - b end,
  __mul = function(a, b) return a * b end,
  __div = function(a, b) return a / b end,
  __mod = function(a, b) return a % b end,
  __pow = function(a, b) return a ^ b end,
  __unm = function(a) return -a end,
} do
  getmetatable('')[name] = function(left, right)
    local first, second = tonumber(left), tonumber(right)
    if first and second then
      return calculate(first + 0.0, second)
    end
    local metatable = type(right) == 'table' and getmetatable(right)
    if metatable and metatable[name] then
      return metatable[name](left, right)
    end
    local wrong = left
    if first then
      wrong = right
    end
    error('attempt to perform arithmetic on a ' .. type(wrong) .. ' value', 2)
  end
end

return strings
