"""django-redis, unchanged, with one thread on each node: locks, add and counters. Prints ok."""
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.core.cache import caches
from redis.exceptions import LockNotOwnedError

ROUNDS = 200

ports = sys.argv[1:]
settings.configure(CACHES={
    port: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{port}", "KEY_PREFIX": "django"}
    for port in ports})
together = threading.Barrier(len(ports), timeout=60)
holder = threading.Lock()


def on_each_node(action):
    def run(port):
        try:
            return action(caches[port])
        except Exception:
            # The other threads would wait at the barrier, and their errors would hide this one.
            traceback.print_exc()
            together.abort()
            raise

    with ThreadPoolExecutor(len(ports)) as threads:
        return list(threads.map(run, ports))


def count_holders_not_alone(cache):
    not_alone = 0
    for i in range(ROUNDS):
        together.wait()
        try:
            with cache.lock(f"lock:{i}", timeout=600, sleep=0.001, blocking_timeout=60):
                is_alone = holder.acquire(blocking=False)
                cache.set("guarded", cache.get("guarded", 0) + 1)
                if is_alone:
                    holder.release()
        except LockNotOwnedError:
            is_alone = False
        not_alone += not is_alone
    return not_alone


def count_added(cache):
    added = 0
    for i in range(ROUNDS):
        together.wait()
        added += cache.add(f"added:{i}", 1)
    return added


def increment(cache):
    return max(cache.incr("counter", ignore_key_check=True) for _ in range(ROUNDS))


def read_guarded(cache):
    # A conditional write returns only after this node has caught up with the leader.
    cache.add("guarded", 0)
    return cache.get("guarded")


results = {
    "holders not alone": sum(on_each_node(count_holders_not_alone)),
    "increments under the lock": on_each_node(read_guarded),
    "keys added": sum(on_each_node(count_added)),
    "counter": max(on_each_node(increment)),
}
caches[ports[0]].delete_pattern("*", itersize=1000)
total = len(ports) * ROUNDS
assert list(results.values()) == [0, [total] * len(ports), ROUNDS, total], results
print("ok")
