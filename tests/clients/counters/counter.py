"""redis-py increments a key until it is stopped. tests/chaos/harness/counters.py has the rules."""

import sys
import time

from redis import Redis, RedisError, Sentinel

# Without a timeout, it would wait for a dead machine until TCP gives up.
TIMEOUTS = {"socket_timeout": 5, "socket_connect_timeout": 1}

route, key, *addresses = sys.argv[1:]
servers = [(address.split(":")[0], int(address.split(":")[1])) for address in addresses]
if route == "sentinel":
    client = Sentinel(servers, sentinel_kwargs=TIMEOUTS | {"retry": None}, **TIMEOUTS).master_for("mymaster")
else:
    client = Redis(*servers[0], **TIMEOUTS)
for _ in range(100_000):
    try:
        result = client.incr(key)
    except RedisError as error:
        result = f"{type(error).__name__}: {error}"
    print(time.time(), result, flush=True)
    time.sleep(0.02)
