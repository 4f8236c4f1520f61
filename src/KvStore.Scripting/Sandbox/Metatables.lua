-- getmetatable and setmetatable. Lua never sees a script's metatable, because it would follow it without executing an
-- instruction, and so without checking the time: a __call or __index that refers to itself, C functions as handlers,
-- __gc, weak keys. A table gets a proxy instead, whose Lua functions look up the script's handler at each use.
-- A proxy has the events of Lua 5.1, and __len and __pairs.

local error, getmetatable, rawget, rawset, setmetatable, type = error, getmetatable, rawget, rawset, setmetatable, type
local format, next, rawlen = string.format, next, rawlen

local function ownOf(value)
  local proxy = getmetatable(value)
  return proxy and proxy.own
end

local function handlerOf(value, event)
  local proxy = getmetatable(value)
  local own = proxy and proxy.own
  return own and rawget(own, event)
end

-- Handlers are called in tail position, so that the levels of their errors count as without a proxy.
local events = {}

function events.__index(value, key)
  local handler = handlerOf(value, '__index')
  if type(handler) == 'function' then
    return handler(value, key)
  elseif handler ~= nil then
    return handler[key]
  end
end

function events.__newindex(value, key, new)
  local handler = handlerOf(value, '__newindex')
  if type(handler) == 'function' then
    return handler(value, key, new)
  elseif handler ~= nil then
    handler[key] = new
  elseif key == nil or key ~= key then
    error('table index is ' .. (key and 'NaN' or 'nil'), 2)
  else
    rawset(value, key, new)
  end
end

function events.__call(value, ...)
  local handler = handlerOf(value, '__call')
  if type(handler) ~= 'function' then
    error('attempt to call a table value', 2)
  end
  return handler(value, ...)
end

function events.__len(value)
  local handler = handlerOf(value, '__len')
  if type(handler) == 'function' then
    return handler(value)
  end
  return rawlen(value)
end

function events.__pairs(value)
  local handler = handlerOf(value, '__pairs')
  if type(handler) == 'function' then
    return handler(value)
  end
  return next, value, nil
end

function events.__tostring(value)
  local handler = handlerOf(value, '__tostring')
  if handler then
    return handler(value)
  end
  return format('table: %p', value)
end

for _, event in ipairs({ '__add', '__sub', '__mul', '__div', '__mod', '__pow', '__unm', '__concat' }) do
  local refusal = 'attempt to ' .. (event == '__concat' and 'concatenate' or 'perform arithmetic on') .. ' a table value'
  events[event] = function(left, right)
    local handler = handlerOf(left, event) or handlerOf(right, event) or error(refusal, 2)
    return handler(left, right)
  end
end

local function eitherHandler(left, right, event)
  return handlerOf(left, event) or handlerOf(right, event)
end

local function refuseComparison(left, right)
  local kinds = type(left) == type(right) and 'two table values' or type(left) .. ' with ' .. type(right)
  error('attempt to compare ' .. kinds, 3)
end

-- As in Lua 5.1, both operands must have the same handler.
function events.__eq(left, right)
  local handler = handlerOf(left, '__eq')
  return handler and rawequal(handler, handlerOf(right, '__eq')) and handler(left, right)
end

function events.__lt(left, right)
  local handler = eitherHandler(left, right, '__lt') or refuseComparison(left, right)
  return handler(left, right)
end

function events.__le(left, right)
  local handler = eitherHandler(left, right, '__le')
  if handler then
    return handler(left, right)
  end
  handler = eitherHandler(left, right, '__lt') or refuseComparison(left, right)
  return not handler(right, left)
end

-- Objects of one class share a proxy. The cache is weak and bounded, because it outlives the script.
local MaxProxies = 256
local Weak = { __mode = 'kv' }
local proxies, proxyCount = setmetatable({}, Weak), 0

local function proxyOf(own)
  local proxy = proxies[own]
  if not proxy then
    proxy = { own = own }
    for event, forward in next, events do
      proxy[event] = forward
    end
    if proxyCount == MaxProxies then
      proxies, proxyCount = setmetatable({}, Weak), 0
    end
    proxies[own], proxyCount = proxy, proxyCount + 1
  end
  return proxy
end

local metatables = {}

function metatables.get(value)
  local shown = handlerOf(value, '__metatable')
  if shown ~= nil then
    return shown
  end
  return ownOf(value)
end

function metatables.set(value, own)
  if handlerOf(value, '__metatable') ~= nil then
    error('cannot change a protected metatable')
  end
  return (setmetatable(value, type(own) == 'table' and proxyOf(own) or own))
end

return metatables
