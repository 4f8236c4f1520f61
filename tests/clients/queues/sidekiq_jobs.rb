# Sidekiq with its default settings. Records jobs as records.py does.
#   ruby sidekiq_jobs.rb work PORT NAME | produce PORT PREFIX COUNT
require "sidekiq"

def record(file, job) = File.write(file, "#{job}\n", mode: "a")

class RunJob
  include Sidekiq::Worker

  def perform(job) = record("ran", job)
end

# The worker requires this file for the job's class.
return unless $PROGRAM_NAME == __FILE__

role, port, prefix, count = ARGV
ENV["REDIS_URL"] = "redis://127.0.0.1:#{port}"
exec "sidekiq", "--require", File.expand_path(__FILE__) if role == "work"

left = Integer(count)
(1..).each do |attempt|
  break if left.zero?

  job = "#{prefix}-#{attempt}"
  RunJob.perform_async(job)
  record("acknowledged", job)
  left -= 1
  sleep Integer(ENV.fetch("JOB_INTERVAL_MS", 0)) / 1000.0
rescue StandardError => e
  warn "#{job} #{e.inspect}"
  record("failed", job)
  sleep 0.2
end
