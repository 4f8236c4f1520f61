"""An application with an RQ queue and a django-redis cache.

python3 swap_app.py URL fill | use
Each use runs the jobs that wait, leaves twenty new ones, and prints what it has found.
"""
import sys

from django.conf import settings
from django.core.cache import cache
from redis import Redis
from rq import Queue, Worker

url, role = sys.argv[1:]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"{url}?db=1"}})
queue = Queue(connection=Redis.from_url(url))

if role == "fill":
    cache.set("session", {"user": "ann"}, timeout=3600)
    cache.set("visits", 0, timeout=None)
else:
    Worker([queue], connection=queue.connection).work(burst=True, logging_level="WARNING")
    results = [queue.fetch_job(job).return_value() for job in queue.finished_job_registry.get_job_ids()]
    assert 0 < cache.ttl("session") <= 3600
    with cache.lock("visit", timeout=60):
        print(f"{cache.get('session')['user']}, visit {cache.incr('visits')}, {results.count(3)} jobs")
for _ in range(20):
    queue.enqueue(sum, [1, 2], result_ttl=3600)
