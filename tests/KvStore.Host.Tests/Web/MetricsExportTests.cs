using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Host.Metrics;
using KvStore.Hosting.Web;
using KvStore.Node;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Host.Tests.Web;

public sealed class MetricsExportTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Metrics_are_sent_to_a_collector()
    {
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        var received = ReceiveAsync(collector);
        using (new NodeInstruments(static () => Statuses.Well))
        using (MetricsExport.Start(new Uri($"http://{collector.LocalEndpoint}/v1/metrics"), "n1"))
        {
            // What is left is sent when it ends.
        }
        var request = await received.WaitAsync(Patience);
        request.ShouldStartWith("POST /v1/metrics ");
        request.ShouldContain("kvstore.keys");
    }

    [Fact]
    public void A_sample_of_the_calls_has_the_share_of_each_duration()
    {
        var time = new VirtualTimer();
        var counts = new long[LatencyHistogram.Buckets];
        var status = Statuses.Well;
        using var samples = new DurationSamples(
            () => status with { Commands = status.Commands with { Commands = [new("get", 1, 0, 0, 1, [.. counts])] } },
            time);
        var told = new List<double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, l) =>
        {
            if (instrument is { Meter.Name: DurationSamples.MeterName, Name: "kvstore.command.duration" })
                l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => told.Add(value));
        listener.Start();
        (counts[3], counts[10]) = (300, 100);
        time.Fire();
        told.GroupBy(static v => v).Select(static g => g.Count()).ShouldBe([48, 16]);
        told.Clear();
        counts[3]++;
        time.Fire();
        told.ShouldHaveSingleItem().ShouldBe(8192 * 0.75 / 1e9);
    }

    [Fact]
    public void A_collector_has_an_address()
    {
        Read("").ShouldBeNull();
        Read("http://collector:4318/v1/metrics").ShouldNotBeNull().Host.ShouldBe("collector");
        Should.Throw<NodeSettingsException>(static () => Read("collector:4318"))
            .Message.ShouldStartWith("kv.metrics.otlp");
    }

    private sealed class VirtualTimer : TimeProvider
    {
        private TimerCallback? _callback;
        private object? _state;

        public void Fire() => _callback!(_state);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            (_callback, _state) = (callback, state);
            return base.CreateTimer(static _ => { }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private static Uri? Read(string address) =>
        MetricsExport.Collector(ConfigurationFactory.ParseString($"kv.metrics.otlp = \"{address}\""));

    // Answers when the metric has come, which may be in any piece.
    private static async Task<string> ReceiveAsync(TcpListener collector)
    {
        using var client = await collector.AcceptTcpClientAsync();
        var stream = client.GetStream();
        var text = new StringBuilder();
        var buffer = new byte[1 << 16];
        while (!text.ToString().Contains("kvstore.keys", StringComparison.Ordinal)
            && await stream.ReadAsync(buffer) is > 0 and var length)
            text.Append(Encoding.Latin1.GetString(buffer, 0, length));
        await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray());
        return text.ToString();
    }
}
