-- The library coroutine. Each coroutine has its own hook, so the host is told which one runs; it checks the time then too.
-- And one that an error has ended stays as it is: Lua's own wrap closes its variables, where no limit of time can end them.

local host = ...

local create, resume, type, xpcall = coroutine.create, coroutine.resume, type, xpcall
local switch = host.switch

local function finished(isDone, ...)
  if isDone then
    return ...
  end
  error((...), 0)
end

-- The host sees an error where it is raised, and says it in the script's terms.
local function start(body)
  if type(body) ~= 'function' then
    error("bad argument #1 to 'create' (Lua function expected)", 2)
  end
  return create(function(...)
    return finished(xpcall(body, host.caught, ...))
  end)
end

local function returned(...)
  switch()
  return ...
end

local function proceed(thread, ...)
  switch(thread)
  return returned(resume(thread, ...))
end

local function passed(isDone, ...)
  if isDone then
    return ...
  end
  error((...), 2)
end

local function wrap(body)
  local thread = start(body)
  return function(...)
    return passed(proceed(thread, ...))
  end
end

return {
  create = start,
  resume = proceed,
  running = function()
    local running, isMain = coroutine.running()
    return not isMain and running or nil
  end,
  status = coroutine.status,
  wrap = wrap,
  yield = coroutine.yield,
}
