<?php
// Predis increments a key until it is stopped. tests/chaos/harness/counters.py has the rules.

require 'Predis/Autoloader.php';
Predis\Autoloader::register();

[, $route, $key] = $argv;
$servers = array_map(fn ($address) => "tcp://$address?read_write_timeout=5", array_slice($argv, 3));
// Without a timeout, it would wait for a dead machine for a minute.
$options = ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => ['read_write_timeout' => 5]];
for ($i = 0; $i < 100000; $i++) {
    try {
        // As in a web request, the client is new. With Sentinel, its first read goes to a replica.
        $client = $route === 'sentinel' ? new Predis\Client($servers, $options) : new Predis\Client($servers[0]);
        $client->get($key);
        $result = $client->incr($key);
    } catch (Predis\PredisException $error) {
        $result = get_class($error) . ': ' . $error->getMessage();
    }
    echo microtime(true), " $result\n";
    usleep(50000);
}
