# Sidekiq enqueues and increments a key until it is stopped. tests/chaos/harness/counters.py has the rules.
require "sidekiq"

$stdout.sync = true
route, key, *addresses = ARGV
sentinels = addresses.map { |address| { host: address.split(":")[0], port: address.split(":")[1].to_i } }
Sidekiq.redis = route == "sentinel" ? { url: "redis://mymaster", sentinels: } : { url: "redis://#{addresses[0]}" }
100_000.times do
  begin
    Sidekiq::Client.push("class" => "Job", "args" => [])
    result = Sidekiq.redis { |redis| redis.incr(key) }
  rescue Redis::BaseError => error
    result = "#{error.class}: #{error.message}"
  end
  puts "#{Time.now.to_f} #{result}"
  sleep 0.02
end
