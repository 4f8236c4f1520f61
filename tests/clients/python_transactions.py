"""python3-redis, unchanged: transactions, locks, hashes, databases, publish/subscribe, asyncio. Prints ok."""
import asyncio
import sys
import time

import redis
import redis.asyncio
from redis.exceptions import LockNotOwnedError, WatchError

ports = [int(p) for p in sys.argv[1:]]
one, two, three = (redis.Redis(port=p, decode_responses=True) for p in ports)


def eventually(condition):
    until = time.monotonic() + 10
    while not condition():
        assert time.monotonic() < until, "a write did not reach its peer"


# The pipeline that is a transaction unless it is told otherwise.
assert one.pipeline().set("tx:a", 1).incr("tx:a").get("tx:a").execute() == [True, 2, "2"]
failing = one.pipeline().set("tx:b", "text").incr("tx:b").set("tx:c", 1)
try:
    failing.execute()
    raise AssertionError("an error reply was expected")
except redis.ResponseError:
    assert one.get("tx:c") == "1"

with one.pipeline() as pipe:
    pipe.watch("tx:a")
    other = redis.Redis(port=ports[0])
    other.set("tx:a", 5)
    pipe.multi()
    pipe.set("tx:a", 6)
    try:
        pipe.execute()
        raise AssertionError("the watched key had changed")
    except WatchError:
        pass
assert one.transaction(lambda p: p.multi() or p.incr("tx:a"), "tx:a") == [6]

lock = one.lock("tx:lock", timeout=600)
assert lock.acquire(blocking=False) and not one.lock("tx:lock", timeout=600).acquire(blocking=False)
assert lock.extend(5) and lock.reacquire()
lock.release()
assert one.lock("tx:lock", timeout=600).acquire(blocking=False)
try:
    stale = one.lock("tx:lock", timeout=600)
    stale.local.token = b"other"
    stale.release()
    raise AssertionError("a lock was released that another holds")
except LockNotOwnedError:
    one.delete("tx:lock")

assert one.setex("tx:s", 100, "v") and one.setnx("tx:s", "w") is False and one.unlink("tx:s") == 1
assert one.hset("tx:h", mapping={"name": "john", "age": 25}) == 2 and one.hincrby("tx:h", "age") == 26
eventually(lambda: two.hgetall("tx:h") == {"name": "john", "age": "26"})
two.hset("tx:h", "mail", "j@example.org")
eventually(lambda: three.hlen("tx:h") == 3 and one.hlen("tx:h") == 3)
assert sorted(k for k, _ in one.hscan_iter("tx:h")) == ["age", "mail", "name"]

fifth = redis.Redis(port=ports[0], db=5, decode_responses=True)
assert fifth.set("tx:a", "fifth") and one.get("tx:a") == "6" and fifth.dbsize() == 1
fifth.flushdb()
assert one.exists("tx:a")

channel = three.pubsub(ignore_subscribe_messages=True)
channel.subscribe("tx:news")
channel.psubscribe("tx:n*")
received = []


def heard():
    one.publish("tx:news", "hello")
    while (message := channel.get_message(timeout=0.1)) is not None:
        received.append((message["type"], message["data"]))
    return ("message", "hello") in received and ("pmessage", "hello") in received


eventually(heard)
channel.close()


async def asynchronous():
    client = redis.asyncio.Redis(port=ports[0], decode_responses=True)
    async with client.pipeline(transaction=True) as pipe:
        assert await pipe.set("tx:async", 1).incr("tx:async").execute() == [True, 2]
    assert await client.get("tx:async") == "2"
    await client.close()


asyncio.run(asynchronous())
one.delete(*one.keys("tx:*"))
print("ok")
