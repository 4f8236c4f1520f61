<?php
// Predis reads and counts through the sentinels until it is stopped, and prints each longer pause in seconds.

require 'Predis/Autoloader.php';
Predis\Autoloader::register();

$sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port", array_slice($argv, 1));
[$last, $longest] = [null, 0.0];
for ($i = 0; $i < 100000; $i++) {
    usleep(50000);
    try {
        // As in a web request, the client is new, and its first read goes to a replica.
        $client = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster']);
        $client->get('count:predis');
        $client->incr('count:predis');
    } catch (Predis\PredisException) {
        continue;
    }
    if ($last && microtime(true) - $last > $longest) {
        $longest = microtime(true) - $last;
        printf("%.3f\n", $longest);
    }
    $last = microtime(true);
}
