"""channels_redis with its default settings sends to a channel and to a group. Records jobs as jobs.mjs does.

channels_jobs.py SENDER_PORT RECEIVER_PORT
"""

import asyncio
import os
import sys

from channels_redis.core import RedisChannelLayer

INTERVAL_SECONDS = 0.1


def record(file, line):
    with open(file, "a") as lines:
        print(line, file=lines)


async def receive(layer, channel, name):
    while True:
        try:
            record("ran", f"{(await layer.receive(channel))['job']}-{name}")
        except Exception as error:
            record("failed", repr(error))
            await asyncio.sleep(INTERVAL_SECONDS)


async def abandon(layer, job):
    """Leaves a message as a worker does that dies while it receives. The next receive puts it back."""
    await layer.send("retries", {"type": "run", "job": job})
    await layer._brpop_with_clean(0, f"{layer.prefix}retries", 5)
    record("acknowledged", f"{job}-retry")
    record("ran", f"{(await layer.receive('retries'))['job']}-retry")


async def main():
    # Each layer has a key of its own, so that a message to the group writes two keys.
    sender, *members = (RedisChannelLayer([("127.0.0.1", int(port))]) for port in [*sys.argv[1:], sys.argv[2]])
    receivers = [receive(members[0], "jobs", "worker")]
    for name, layer in enumerate(members):
        channel = await layer.new_channel()
        await layer.group_add("room", channel)
        receivers.append(receive(layer, channel, name))
    receiving = asyncio.gather(*receivers)
    # The sample sees this channel only without an abandoned message.
    await sender.send("retries", {"type": "run"})
    await sender.receive("retries")
    job = 0
    while not os.path.exists("../end"):
        job += 1
        try:
            await sender.send("jobs", {"type": "run", "job": job})
            await sender.group_send("room", {"type": "run", "job": job})
            for name in ["worker", *range(len(members))]:
                record("acknowledged", f"{job}-{name}")
            if os.path.exists("abandon"):
                os.remove("abandon")
                await abandon(sender, job)
        except Exception as error:
            record("failed", repr(error))
        await asyncio.sleep(INTERVAL_SECONDS)
    record("ended", job)
    await receiving


asyncio.run(main())
