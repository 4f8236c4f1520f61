using System.Diagnostics.Metrics;
using KvStore.Commands.Views.Statistics;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Hosting.Web;

/// <summary>
/// Reads the instruments of one node, and those of the runtime that an operator needs, and writes them as Prometheus
/// text. Used by one request at a time.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private static readonly HashSet<string> OfTheRuntime = new(StringComparer.Ordinal)
    {
        "dotnet.process.cpu.time",
        "dotnet.process.memory.working_set",
        "dotnet.gc.collections",
        "dotnet.gc.pause.time",
        "dotnet.thread_pool.queue.length",
    };

    private readonly NodeInstruments _instruments;
    private readonly MeterListener _listener = new();
    private readonly Lock _turn = new();
    private PrometheusText _text = new();

    public NodeMetrics(NodeInstruments instruments)
    {
        _instruments = instruments;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == instruments.Meter || OfTheRuntime.Contains(instrument.Name))
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>((from, value, labels, _) => _text.Measured(from, value, labels));
        _listener.SetMeasurementEventCallback<double>((from, value, labels, _) => _text.Measured(from, value, labels));
        _listener.Start();
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>All of it as it is now.</summary>
    public string Collect()
    {
        lock (_turn)
        {
            _text = new PrometheusText();
            _listener.RecordObservableInstruments();
            // A released name, from when the runtime called this gauge a counter.
            _text.Family("dotnet_thread_pool_queue_length_total", "counter", "An older name of the queue's length.");
            _text.Sample("", ThreadPool.PendingWorkItemCount);
            var commands = _instruments.Status?.Commands;
            WriteDurations(
                "command", "Command execution time, sampled.", commands?.Commands ?? []);
            WriteDurations(
                "level",
                "Latency of commands above consistency level one, including the wait for other nodes.",
                commands?.Levels ?? []);
            return _text.ToString();
        }
    }

    // No instrument of .NET can be asked for a histogram, and to tell one of every command would cost the store more
    // than the histograms that it keeps. Every second step is enough for a graph.
    private void WriteDurations(string label, string help, IReadOnlyList<CommandFigures> commands)
    {
        _text.Family($"kvstore_{label}_duration_seconds", "histogram", help);
        foreach (var command in commands)
        {
            var upTo = 0L;
            for (var bucket = 0; bucket < command.Durations.Count - 1; bucket++)
            {
                upTo += command.Durations[bucket];
                if (bucket % 2 == 0)
                    _text.Sample(
                        "_bucket",
                        upTo,
                        new(label, command.Name),
                        new("le", PrometheusText.Number(LatencyHistogram.BoundNanoseconds(bucket) / 1e9)));
            }
            _text.Sample("_bucket", command.Calls, new(label, command.Name), new("le", "+Inf"));
            _text.Sample("_sum", command.Microseconds / 1e6, new KeyValuePair<string, object?>(label, command.Name));
            _text.Sample("_count", command.Calls, new KeyValuePair<string, object?>(label, command.Name));
        }
    }
}
