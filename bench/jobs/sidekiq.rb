# Sidekiq's side of JobLoad.cs, which describes the input and output. `sidekiq --require` loads it.
def now_ms = Process.clock_gettime(Process::CLOCK_MONOTONIC, :float_millisecond)

LATENCIES = Thread::Queue.new

class ChainedJob
  include Sidekiq::Worker

  def perform(added_ms, left)
    ChainedJob.perform_async(now_ms, left - 1) if left > 1
    LATENCIES << now_ms - added_ms
  end
end

def measure(count, in_flight)
  start_ms = now_ms
  in_flight.times { |chain| ChainedJob.perform_async(now_ms, (count + chain) / in_flight) }
  latencies = Array.new(count) { LATENCIES.pop }
  puts [now_ms - start_ms, *latencies].join(" ")
  $stdout.flush
end

# Some versions of the redis gem would print a warning for each job.
Redis.silence_deprecations = true if defined?(Redis.silence_deprecations)

Sidekiq.configure_server do |config|
  config.logger = Sidekiq::Logger.new($stderr, level: :warn)
  config.error_handlers << proc { exit!(1) }
  config.on(:startup) do
    Thread.new do
      $stdin.each_line { |line| measure(*line.split.map(&:to_i)) }
      exit!(0)
    end.abort_on_exception = true
  end
end
