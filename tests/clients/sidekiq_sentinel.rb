# Sidekiq enqueues and counts through the sentinels until it is stopped, and prints each longer pause in seconds.
require "sidekiq"

$stdout.sync = true
Sidekiq.redis = { url: "redis://mymaster", sentinels: ARGV.map { |port| { host: "127.0.0.1", port: port.to_i } } }
last = nil
longest = 0
100_000.times do
  sleep 0.01
  begin
    Sidekiq::Client.push("class" => "Job", "args" => [])
    Sidekiq.redis { |redis| redis.incr("count:sidekiq") }
  rescue Redis::BaseError
    next
  end
  now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
  puts (longest = now - last).round(3) if last && now - last > longest
  last = now
end
