"""python3-redis writes through a proxy until a file appears, while nodes are restarted. Prints how many keys it has written.

python3 python_restarts.py SOCKET FILE
"""
import os
import sys
import time

import redis
from redis.backoff import ExponentialBackoff
from redis.retry import Retry

path, end = sys.argv[1:]
client = redis.Redis(
    unix_socket_path=path, retry=Retry(ExponentialBackoff(1, 0.05), 10), retry_on_error=[redis.ConnectionError])

until = time.monotonic() + 300
written = 0
while not os.path.exists(end) and time.monotonic() < until:
    client.set(f"python:{written}", "value")
    written += 1
print(written)
