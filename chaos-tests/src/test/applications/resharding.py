"""redis-py's cluster client writes and reads until SIGTERM, and then once more: resharding.py HOST PORT KEY..."""
import logging
import signal
import sys
import time

from redis.cluster import RedisCluster

logging.disable()  # redis-py logs each redirect that it follows as an error
client = RedisCluster(host=sys.argv[1], port=int(sys.argv[2]))
keys = sys.argv[3:]
signals = []
signal.signal(signal.SIGTERM, lambda *_: signals.append(True))


def write_all(number):
    for key in keys:
        found = client.get(key)
        assert int(found or 0) == number - 1, f'{key} is {found} in round {number}'
        assert client.set(key, number)
        time.sleep(0.002)


write_all(1)
print('ready', flush=True)
rounds = 1
while not signals:
    rounds += 1
    write_all(rounds)
write_all(rounds + 1)
print('done')
