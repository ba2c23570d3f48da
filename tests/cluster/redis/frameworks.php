<?php
// Ordinary jobs with Symfony's locks and tagged cache, and Laravel's tagged cache. usage: frameworks.php PORT

require 'Symfony/Component/Cache/autoload.php';
require 'Symfony/Component/Lock/autoload.php';
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';

function check(bool $holds, string $what): void
{
    if (!$holds) {
        throw new RuntimeException("not true: $what");
    }
}

$redis = new Redis();
$redis->connect('127.0.0.1', (int) $argv[1]);

$locks = new Symfony\Component\Lock\LockFactory(new Symfony\Component\Lock\Store\RedisStore($redis));
[$first, $second, $third] = array_map(fn () => $locks->createLock('invoice', 600), range(1, 3));
check($first->acquire() && !$second->acquire() && !$second->acquireRead(), 'a lock excludes others');
$first->refresh(6000);
check($redis->ttl('invoice') > 600, 'a refresh extends it');
$first->release();
check($first->acquireRead() && $second->acquireRead() && !$third->acquire(), 'readers share a lock');
$first->release();
$second->release();
check($third->acquire(), 'a released lock is free');

// One script invalidates a tag. The tag `all` has more items than a transaction has keys.
$cache = new Symfony\Component\Cache\Adapter\RedisTagAwareAdapter($redis, 'shop');
$names = array_map(fn ($i) => "page$i", range(0, 999));
foreach ($names as $i => $name) {
    $cache->saveDeferred($cache->getItem($name)->set($i)->tag($i < 10 ? ['all', 'few'] : ['all']));
}
$hits = fn () => count(array_filter(iterator_to_array($cache->getItems($names)), fn ($item) => $item->isHit()));
check($cache->commit() && $hits() === 1000, 'Symfony stores items');
check($cache->invalidateTags(['few']) && $hits() === 990, 'Symfony invalidates a small tag');
check($cache->deleteItem('page10') && $hits() === 989, 'Symfony deletes an item');
check($cache->invalidateTags(['all']) && $hits() === 0, 'Symfony invalidates a large tag');
foreach (array_slice($names, 0, 100) as $name) {
    $cache->save($cache->getItem($name)->set(random_bytes(50000))->tag('large'));
}
check($hits() === 100 && $cache->invalidateTags(['large']) && $hits() === 0, 'Symfony invalidates 5 MB of items');
check($redis->keys('*shop*') === [], 'Symfony leaves no key behind');

$manager = new Illuminate\Redis\RedisManager(null, 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => $argv[1]]]);
$cache = new Illuminate\Cache\Repository(new Illuminate\Cache\RedisStore($manager, 'blog'));
foreach (array_slice($names, 0, 200) as $name) {
    $cache->tags(['posts', 'public'])->put($name, 'text', 600);
}
$cache->tags(['users'])->forever('ann', 'admin');
check($cache->tags(['posts', 'public'])->get('page7') === 'text', 'Laravel stores items');
$cache->tags(['posts'])->flush();
check($redis->keys('blog*page*') === [], 'Laravel deletes the items of a tag');
check($cache->tags(['users'])->get('ann') === 'admin', 'Laravel keeps the others');
