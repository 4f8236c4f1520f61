"""redis-py's cluster client, unchanged, until a file appears. Prints ok if no command failed and counters are exact.

    python3 python_cluster.py PORT END_FILE
"""
import logging
import os
import sys

from redis.cluster import RedisCluster

# It logs every MOVED that it follows as an error.
logging.disable()
cluster = RedisCluster(host="127.0.0.1", port=int(sys.argv[1]), decode_responses=True)
keys = [f"py:{i}" for i in range(100)]

digest = cluster.script_load("return redis.call('incr', KEYS[1])")
rounds = 0
while rounds == 0 or not os.path.exists(sys.argv[2]):
    rounds += 1
    pipeline = cluster.pipeline()
    for key in keys:
        pipeline.incr(key)
    counts = pipeline.execute()
    assert counts == [rounds] * len(keys), counts
    assert cluster.evalsha(digest, 1, f"script:{rounds}") == 1

assert cluster.mget_nonatomic(keys) == [str(rounds)] * len(keys)
assert sorted(cluster.scan_iter("py:*", count=1000)) == sorted(keys)
slot = cluster.cluster_keyslot("py:0")
assert slot == cluster.keyslot("py:0")
assert "py:0" in cluster.cluster_get_keys_in_slot(slot, 1000)
assert cluster.cluster_countkeysinslot(slot) >= 1
assert cluster.cluster_info()["cluster_slots_ok"] == "16384"
assert len(cluster.cluster_nodes()) == 6
print("ok")
