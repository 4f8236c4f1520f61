-- Makes what scripts see as their globals: the libraries of Lua 5.1 as Redis 7 gives them, out of those of Lua 5.4. Runs once for each
-- Lua state. Its argument has the functions that are written in C#; it returns the table that holds KEYS, ARGV and all other globals,
-- and the one through which scripts see it, and the switch of Registration.lua.
local host = ...
host.conversions = host.include('Conversions')()

local text, whole, subject = host.conversions.text, host.conversions.whole, host.conversions.subject
local refuseArgument = host.conversions.refuseArgument
local error, ipairs, next, rawget, rawlen, rawset = error, ipairs, next, rawget, rawlen, rawset
local select, tonumber, type = select, tonumber, type
local getmetatable, setmetatable, xpcall = getmetatable, setmetatable, xpcall
local typeofnumber, tointeger, format = math.type, math.tointeger, string.format

-- What scripts call without knowing: the translator writes "a .. b" as "sandbox_text(a) .. sandbox_text(b)", and gives functions of Lua 5.1
-- their table of further arguments.
local hidden = {}

function hidden.sandbox_text(value)
  local kind = typeofnumber(value)
  if kind == 'float' then
    -- As an integer it becomes text in a fraction of the time; zero would lose its sign.
    return value ~= 0 and value < 1e14 and value > -1e14 and tointeger(value) or format('%.14g', value)
  elseif kind and (value >= 100000000000000 or value <= -100000000000000) then
    return format('%.14g', value)
  end
  return value
end

function hidden.sandbox_arguments(...)
  return { n = select('#', ...), ... }
end

-- Tables that no script may change. A script has an empty one in its hands, which shows the other.

local shownBy = {}

local function refuse()
  error('Attempt to modify a readonly table', 2)
end

local function protect(shown)
  local view = setmetatable({}, {
    __index = shown,
    __newindex = refuse,
    __pairs = function()
      local key
      return function()
        local value
        key, value = next(shown, key)
        return key, value
      end
    end,
  })
  shownBy[view] = shown
  return view
end

-- "a * sandbox_float ^ b" multiplies floats, and so rounds where integers would wrap.
hidden.sandbox_float = protect({})
getmetatable(hidden.sandbox_float).__pow = function(_, value)
  return typeofnumber(value) and value * 1.0 or value
end

local function refuseProtected(value)
  if shownBy[value] then
    error({ err = 'ERR Attempt to modify a readonly table' }, 0)
  end
end

host.refuseProtected = refuseProtected

local function missing(_, name)
  return hidden[name] or error("Script attempted to access nonexistent global variable '" .. subject(name) .. "'", 2)
end

local globals = { _VERSION = 'Lua 5.1' }
local view = protect(globals)
local stringMetatable = getmetatable('')
globals._G = view

-- The basic functions.

for _, name in ipairs({ 'assert', 'error', 'rawequal', 'type' }) do
  globals[name] = _G[name]
end

function globals.next(list, key)
  return next(shownBy[list] or list, key)
end

function globals.select(index, ...)
  return select(index == '#' and index or whole(index), ...)
end

-- Those of Lua 5.4 say what is wrong only when the loop begins.
for name, iterate in next, { ipairs = ipairs, pairs = pairs } do
  globals[name] = function(list)
    if type(list) ~= 'table' then
      refuseArgument(1, name, 'table', list)
    end
    return iterate(list)
  end
end

globals.tostring = text

-- Another base than ten. C takes the letters before hexadecimal digits too.
local function digits(value, base)
  value = subject(value)
  if type(value) ~= 'string' then
    refuseArgument(1, 'tonumber', 'string', value)
  end
  return tonumber(value, base) or base == 16 and tonumber((value:gsub('^(%s*-?)0[xX]', '%1')), 16) or nil
end

-- A floating point number, for integers wrap where Lua 5.1 rounds.
function globals.tonumber(value, base)
  local number
  if base == nil or whole(base) == 10 then
    number = tonumber(value)
  else
    number = digits(value, whole(base))
  end
  if number then
    return number + 0.0
  end
  -- C reads these too, and so does Lua 5.1.
  if base == nil and type(value) == 'string' then
    local sign, word = value:lower():match('^%s*([-+]?)(%a+)%s*$')
    if word == 'inf' or word == 'infinity' then
      return sign == '-' and -math.huge or math.huge
    elseif word == 'nan' then
      return 0 / 0
    end
  end
  return number
end

function globals.rawget(value, key)
  return rawget(shownBy[value] or value, key)
end

function globals.rawset(value, key, new)
  refuseProtected(value)
  return rawset(value, key, new)
end

local proxied = host.include('Metatables')()
local metatables = { [view] = protect({ __index = missing }), [''] = protect({ __index = false }) }

function globals.getmetatable(value)
  if type(value) == 'string' then
    return metatables['']
  elseif shownBy[value] then
    return metatables[value]
  end
  return proxied.get(value)
end

function globals.setmetatable(value, metatable)
  refuseProtected(value)
  return proxied.set(value, metatable)
end

-- What a function raises comes to the host first, which has to end its own part of raising it (see LuaMachine).

function globals.pcall(body, ...)
  return xpcall(body, host.caughtText, ...)
end

local function handled(handler, isDone, ...)
  if isDone then
    return true, ...
  end
  return false, handler((...))
end

function globals.xpcall(body, handler)
  return handled(handler, xpcall(body, host.caught))
end

function globals.unpack(list, first, last)
  return table.unpack(list, whole(first) or 1, whole(last) or rawlen(list))
end

-- The collector runs by itself, and answers as if it had.
function globals.collectgarbage(what)
  return what == 'count' and collectgarbage('count') or 0
end

function globals.gcinfo()
  return whole(collectgarbage('count'))
end

globals.loadstring = host.load

function globals.load(source, name)
  if type(source) ~= 'function' then
    return host.load(source, name)
  end
  local pieces = {}
  for piece in source do
    if piece == '' then
      break
    end
    pieces[#pieces + 1] = piece
  end
  return host.load(table.concat(pieces), name)
end

local function library(name)
  return host.include(name)(host)
end

local strings = library('Strings')
globals.string = protect(strings)
globals.table = protect(library('Tables'))
globals.math = protect(library('Numbers'))
globals.coroutine = protect(library('Coroutines'))
globals.bit = protect(library('Bit'))
globals.cjson = protect(host.cjson)
host.defineArrayMark(getmetatable(proxied.set({}, protect({ __is_cjson_array = true }))))
globals.os = protect({ clock = host.clock })
globals.cmsgpack = protect(host.cmsgpack)
globals.struct = protect(library('Struct'))
globals.redis = protect(library('Redis'))
shownBy[metatables['']].__index = globals.string
stringMetatable.__index = strings

-- Lua 5.4 would read two strings as integers, which wrap.
for _, event in ipairs({ '__add', '__sub', '__mul', '__mod' }) do
  local operate = stringMetatable[event]
  stringMetatable[event] = function(left, right)
    local number = tonumber(right) and tonumber(left)
    return operate(number and number * 1.0 or left, right)
  end
end

setmetatable(globals, { __index = missing })
return globals, view, host.include('Registration')(host, globals, view, protect, missing)
