"""Ordinary jobs with redis-py, django-redis, Flask-Session and limits. usage: libraries.py PORT"""

import sys
import threading

import django
import flask
import flask_session
import limits
import redis
from django.conf import settings

PORT = int(sys.argv[1])
client = redis.Redis(port=PORT, host="127.0.0.1")


def in_threads(work):
    threads = [threading.Thread(target=work) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def count_under_a_lock():
    for _ in range(10):
        with client.lock("lock", timeout=30, sleep=0.005) as lock:
            client.set("locked", int(client.get("locked") or 0) + 1)
            lock.extend(5)


def count_in_transactions():
    def add_one(pipeline):
        before = int(pipeline.get("watched") or 0)
        pipeline.multi()
        pipeline.set("watched", before + 1)

    for _ in range(10):
        client.transaction(add_one, "watched")


def try_redis_py():
    in_threads(count_under_a_lock)
    in_threads(count_in_transactions)
    assert client.mget("locked", "watched", "lock") == [b"40", b"40", None]
    # It writes all of a pipeline before it reads any reply.
    client.set("large", "x" * 1000)
    pipeline = client.pipeline(transaction=False)
    for _ in range(30000):
        pipeline.get("large")
    assert pipeline.execute() == [b"x" * 1000] * 30000
    assert client.info()["loading"] == 0


def try_django():
    settings.configure(SECRET_KEY="test", CACHES={"default": {
        "BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{PORT}/0"}})
    django.setup()
    from django.contrib.sessions.backends.cache import SessionStore
    from django.core.cache import cache
    cache.set_many({f"page:{i}": {"number": i} for i in range(300)}, timeout=100)
    assert cache.get_many(["page:7", "none"]) == {"page:7": {"number": 7}}
    assert 90 < cache.ttl("page:7") <= 100
    assert cache.add("hits", 1) and not cache.add("hits", 5) and cache.incr("hits", 2) == 3
    with cache.lock("guard"):
        assert cache.delete_pattern("page:*") == 300
    session = SessionStore()
    session["user"] = "alice"
    session.create()
    assert SessionStore(session.session_key)["user"] == "alice"
    cache.clear()
    assert cache.get("hits") is None


def try_flask():
    application = flask.Flask("shop")
    application.config.update(SESSION_TYPE="redis", SESSION_REDIS=client)
    flask_session.Session(application)

    @application.route("/")
    def visit():
        flask.session["visits"] = flask.session.get("visits", 0) + 1
        return str(flask.session["visits"])

    browser = application.test_client()
    assert [browser.get("/").text for _ in range(3)] == ["1", "2", "3"]
    assert client.ttl(client.keys("session:*")[0]) > 0


def try_limits():
    storage = limits.storage.storage_from_string(f"redis://127.0.0.1:{PORT}")
    limiter, limit = limits.strategies.MovingWindowRateLimiter(storage), limits.parse("25/hour")
    allowed = []
    in_threads(lambda: allowed.extend([limiter.hit(limit, "alice") for _ in range(10)]))
    assert (allowed.count(True), allowed.count(False)) == (25, 15)
    assert limiter.hit(limit, "bob") and limiter.get_window_stats(limit, "bob")[1] == 24
    limiter.clear(limit, "alice")
    assert limiter.hit(limit, "alice")


try_limits()
try_redis_py()
try_django()
try_flask()
