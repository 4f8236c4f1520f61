"""redis-py counts through the sentinels until it is stopped, and prints each longer pause in seconds."""

import sys
import time

from redis import RedisError, Sentinel

client = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]]).master_for("mymaster")
last, longest = None, 0.0
for _ in range(100_000):
    time.sleep(0.01)
    try:
        client.incr("count:redis-py")
    except RedisError:
        continue
    if last and time.monotonic() - last > longest:
        longest = time.monotonic() - last
        print(f"{longest:.3f}", flush=True)
    last = time.monotonic()
