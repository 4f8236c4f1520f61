-- The library redis. What needs the store is the host's.

local host = ...
local select, tonumber, type, sub, whole = select, tonumber, type, string.sub, host.conversions.whole

local redis = {
  REDIS_VERSION = '7.4.0',
  REDIS_VERSION_NUM = 0x00070400,
  LOG_DEBUG = 0,
  LOG_VERBOSE = 1,
  LOG_NOTICE = 2,
  LOG_WARNING = 3,
  REPL_NONE = 0,
  REPL_AOF = 1,
  REPL_SLAVE = 2,
  REPL_REPLICA = 2,
  REPL_ALL = 3,
  call = host.call,
  pcall = host.pcall,
  log = host.log,
  setresp = host.setresp,
  sha1hex = host.sha1hex,
}

local function fail(message)
  error({ err = 'ERR ' .. message }, 0)
end

function redis.error_reply(...)
  local message = ...
  if select('#', ...) ~= 1 or type(message) ~= 'string' then
    return { err = 'ERR wrong number or type of arguments' }
  end
  if sub(message, 1, 1) == '-' then
    message = sub(message, 2)
  end
  return { err = string.find(message, ' ', 1, true) and message or 'ERR ' .. message }
end

function redis.status_reply(...)
  local message = ...
  if select('#', ...) ~= 1 or type(message) ~= 'string' then
    return { err = 'ERR wrong number or type of arguments' }
  end
  return { ok = message }
end

-- Every node gets the effects of a script, whatever it wishes.
function redis.set_repl(...)
  if select('#', ...) ~= 1 then
    fail('redis.set_repl() requires one argument.')
  end
  if (whole(tonumber((...))) or 0) & ~3 ~= 0 then
    fail('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.')
  end
end

function redis.acl_check_cmd(name, ...)
  if not name then
    fail('Please specify at least one argument for this redis lib call')
  end
  return host.ask(name, ...) == 1
end

function redis.replicate_commands() return true end
function redis.breakpoint() return false end
function redis.debug() end

return redis
