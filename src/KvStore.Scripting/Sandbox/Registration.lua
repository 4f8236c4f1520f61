-- The globals of a library while FUNCTION LOAD runs it. Returns a switch: called with the host's function that takes a
-- registration, it shows these globals, and called with nil, the usual ones.

local host, globals, view, protect, missing = ...
local register

local function check(condition, message)
  if not condition then
    error({ err = 'ERR ' .. message }, 0)
  end
end

local kinds = { function_name = 'string', description = 'string', callback = 'function', flags = 'table' }

local function named(given)
  check(type(given) == 'table', 'calling redis.register_function with a single argument is only applicable to Lua '
    .. 'table (representing named arguments).')
  local own = {}
  for key, value in next, given do
    check(type(key) == 'string', 'named argument key given to redis.register_function is not a string')
    key = string.lower(key)
    check(kinds[key], 'unknown argument given to redis.register_function')
    check(type(value) == kinds[key], key == 'flags'
      and 'flags argument to redis.register_function must be a table representing function flags'
      or key .. ' argument given to redis.register_function must be a ' .. kinds[key])
    own[key] = value
  end
  check(own.function_name, 'redis.register_function must get a function name argument')
  check(own.callback, 'redis.register_function must get a callback argument')
  return own.function_name, own.callback, own.description, own.flags
end

local redis = { log = host.log }

for name, value in pairs(globals.redis) do
  if string.find(name, '^LOG_') or string.find(name, '^REDIS_VERSION') then
    redis[name] = value
  end
end

function redis.register_function(...)
  check(register, 'redis.register_function can only be called on FUNCTION LOAD command')
  local count, name, callback, description, flags = select('#', ...), ...
  check(count == 1 or count == 2, 'wrong number of arguments to redis.register_function')
  if count == 1 then
    name, callback, description, flags = named(name)
  end
  check(type(name) == 'string', 'first argument to redis.register_function must be a string')
  check(type(callback) == 'function', 'second argument to redis.register_function must be a function')
  check(name ~= '' and not string.find(name, '[^A-Za-z0-9_]'),
    'Library names can only contain letters, numbers, or underscores(_) and must be at least one character long')
  local refusal = register(name, description, flags or {}, callback)
  check(not refusal, refusal)
end

local strict = { __index = missing }
local shown = protect(setmetatable(redis, strict))
local loading = setmetatable({ redis = shown, server = shown }, strict)

return function(taker)
  register = taker
  -- The name that libraries written for Valkey use.
  globals.server = globals.redis
  getmetatable(view).__index = taker and loading or globals
end
