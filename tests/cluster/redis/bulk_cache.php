<?php
// The caches of Symfony and Laravel with 10,000 keys, in the database 1. usage: bulk_cache.php PORT

require 'Symfony/Component/Cache/autoload.php';
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';

function check(int $found, int $expected): void
{
    if ($found !== $expected) {
        throw new RuntimeException("$found entries instead of $expected");
    }
}

$names = array_map(fn ($i) => "page$i", range(1, 10000));
$redis = new Redis();
$redis->connect('127.0.0.1', (int) $argv[1]);
$redis->select(1);
$cache = new Symfony\Component\Cache\Adapter\RedisTagAwareAdapter($redis, 'shop');
$hits = fn () => count(array_filter(iterator_to_array($cache->getItems($names)), fn ($item) => $item->isHit()));
foreach ([fn () => $cache->invalidateTags(['all']), fn () => $cache->deleteItems($names), fn () => $cache->clear()] as $flush) {
    foreach ($cache->getItems($names) as $item) {
        $cache->saveDeferred($item->set(str_repeat('x', 500))->tag('all'));
    }
    $cache->commit();
    check($hits(), 10000);
    $flush();
    check($hits(), 0);
}

$server = ['host' => '127.0.0.1', 'port' => $argv[1], 'database' => 1];
$cache = new Illuminate\Cache\Repository(
    new Illuminate\Cache\RedisStore(new Illuminate\Redis\RedisManager(null, 'phpredis', ['default' => $server]), 'blog')
);
$cache->putMany(array_fill_keys($names, str_repeat('x', 500)), 600);
check(count(array_filter($cache->many($names))), 10000);
$cache->flush();
check(count(array_filter($cache->many($names))), 0);
