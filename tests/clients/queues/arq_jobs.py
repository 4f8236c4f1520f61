"""arq, which enqueues and starts each job under WATCH.

python3 arq_jobs.py work PORT NAME | produce PORT PREFIX COUNT
"""

import asyncio
import sys

from arq import create_pool, run_worker
from arq.connections import RedisSettings
from records import produce, record

role, port, *arguments = sys.argv[1:]
settings = RedisSettings("127.0.0.1", int(port))


async def run(_, job):
    record("ran", job)


if role == "work":
    # Python 3.14 no longer makes the loop that arq asks for.
    asyncio.set_event_loop(asyncio.new_event_loop())
    run_worker({"functions": [run], "redis_settings": settings})
else:
    with asyncio.Runner() as runner:
        pool = runner.run(create_pool(settings))
        produce(lambda job: runner.run(pool.enqueue_job("run", job)), arguments[0], int(arguments[1]))
