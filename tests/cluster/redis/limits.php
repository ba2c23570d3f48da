<?php
// phpredis throws for each limit that Redis does not have. usage: limits.php PORT

$commands = [
    'a large value' => fn ($redis) => $redis->set('page', str_repeat('x', 2000000)),
    'a full set' => fn ($redis) => $redis->sAdd('tag', ...array_map(fn ($i) => sprintf('%0100d', $i), range(1, 12000))),
    'a long key' => fn ($redis) => $redis->incr(str_repeat('u', 1100)),
    'a pipeline' => fn ($redis) => $redis->pipeline()->get('a')->incr(str_repeat('u', 1100))->exec(),
    'a MULTI' => fn ($redis) => $redis->multi()->incr('a')->setRange('b', 2000000, 'x')->exec(),
    'many keys' => fn ($redis) => $redis->eval("for i = 1, 2000 do redis.call('del', i) end"),
    'a large request' => fn ($redis) => $redis->set('page', str_repeat('x', 30000000)),
];
foreach ($commands as $name => $command) {
    $redis = new Redis();
    $redis->connect('127.0.0.1', (int) $argv[1]);
    try {
        $command($redis);
    } catch (RedisException $error) {
        if (str_starts_with($error->getMessage(), 'LIMIT ')) {
            continue;
        }
    }
    throw new RuntimeException("no LIMIT was thrown for $name");
}
