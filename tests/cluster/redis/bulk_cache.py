"""Django's cache with 10,000 keys, in the database 1. usage: bulk_cache.py PORT"""

import sys

from django.conf import settings
from django.core.cache import cache

settings.configure(CACHES={"default": {
    "BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{sys.argv[1]}/1"}})
pages = {f"page:{i}": "x" * 500 for i in range(10000)}
for flush in (lambda: cache.delete_many(pages), lambda: cache.delete_pattern("page:*"), cache.clear):
    cache.set_many(pages)
    assert cache.get_many(pages) == pages
    flush()
    assert cache.get_many(pages) == {}
