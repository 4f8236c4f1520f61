using System.Globalization;
using KvStore.Commands.Tests.Routing;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.Commands.Tests.Streams;

public sealed class ConsumerTimeTests : IDisposable
{
    private const string Poll = "XREADGROUP GROUP g ann STREAMS s >";
    private const string Wait = "XREADGROUP GROUP g ann BLOCK 0 STREAMS s >";

    // From Redis 7.4: the group g with the consumer ann, which was never active.
    private const string DumpOfIdleConsumer = "15000000000000000000010167000081FFFFFFFFFFFFFFFF00010361"
        + "6E6E05D163CDA2010000FFFFFFFFFFFFFFFF000C004AE33CA12546D3C2";

    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
    private readonly TestClient _worker;

    public ConsumerTimeTests()
    {
        _nodes.Run(10_000);
        _worker = _nodes.Connect("n3");
        _worker.Lines("XGROUP CREATE s g $ MKSTREAM").ShouldBe("OK");
    }

    public static TheoryData<string, string> Polls => new()
    {
        { "leader", Poll }, { "leader", Wait }, { "linearizable", Poll }, { "linearizable", Wait }, { "one", Wait },
        { "leader", "XAUTOCLAIM s g ann 99999 0" }, { "leader", "XCLAIM s g ann 0 9" },
    };

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [MemberData(nameof(Polls))]
    public void A_poll_that_finds_nothing_creates_the_consumer_at_every_node(string level, string poll)
    {
        _worker.Lines("CONSISTENCY " + level);

        _worker.Begin(poll);
        _nodes.Run(500);

        foreach (var node in (string[])["n1", "n2", "n3"])
            Ask(node, "XINFO CONSUMERS s g").ShouldMatch(@"^name ann pending 0 idle \d{3} inactive -1$");
    }

    [Theory]
    [MemberData(nameof(Polls))]
    public void A_poll_moves_only_the_time_seen_and_both_times_survive_the_leader(string level, string poll)
    {
        _worker.Lines("CONSISTENCY " + level, "XADD s 1 f v", Poll);
        _nodes.Run(4_000);
        var before = Times();

        _worker.Begin(poll);
        _nodes.Run(500);
        _nodes.Net.Crash(_nodes.Cluster["n1"]);
        _nodes.Run(15_000);

        Times().ActiveAtMs.ShouldBe(before.ActiveAtMs);
        Times().SeenAtMs.ShouldBeGreaterThanOrEqualTo(before.SeenAtMs + 4_000);
        _nodes.Connect("n2").Lines("CONSISTENCY " + level, "XADD s 2 f v");
        if (poll == Wait)
            _worker.AwaitLines().ShouldBe("s 2-0 f v");
    }

    [Theory]
    [MemberData(nameof(Polls))]
    public void A_poll_breaks_no_watch_and_invalidates_nothing(string level, string poll)
    {
        var observer = _nodes.Connect("n2");
        observer.Lines("HELLO 3", "CLIENT TRACKING ON", "XLEN s", "CONSISTENCY " + level, "WATCH s");
        _worker.Lines("CONSISTENCY " + level);

        _worker.Begin(poll);
        _nodes.Run(500);

        Ask("n2", "INFO stats").ShouldContain("tracking_total_keys:1");
        observer.Lines("MULTI", "INCR n", "EXEC").ShouldBe("OK QUEUED 1");
    }

    [Fact]
    public void A_consumer_that_keeps_polling_writes_once_a_second()
    {
        var (startMs, first) = (_nodes.Net.NowMs, _nodes.Cluster["n1"].Status.LastNumber);

        while (_nodes.Net.NowMs < startMs + 5_000)
        {
            _worker.Lines(Poll, Poll, Poll);
            _nodes.Run(100);
            (_nodes.Net.NowMs - Times().SeenAtMs).ShouldBeLessThanOrEqualTo(1_100);
        }

        // Each write has a receipt.
        (_nodes.Cluster["n1"].Status.LastNumber - first).ShouldBeInRange(2 * 5, 2 * 6);
    }

    [Fact]
    public void A_stored_value_with_one_time_has_it_as_both_and_the_time_seen_stays_first()
    {
        ConsumerTimes.Read(Convert.FromHexString("0000000000000107")).ShouldBe(new(0x107, 0x107));
        Convert.ToHexString(new ConsumerTimes(7, 7).Write(new byte[16])).ShouldBe("0000000000000007");
        Convert.ToHexString(new ConsumerTimes(7, -1).Write(new byte[16])).ShouldBe("0000000000000007FFFFFFFFFFFFFFFF");
    }

    private string Ask(string node, string command) => _nodes.Connect(node).Lines(command);

    private ConsumerTimes Times()
    {
        var words = Ask("n2", "XINFO STREAM s FULL").Split(' ');
        long After(string name) => long.Parse(words[Array.IndexOf(words, name) + 1], CultureInfo.InvariantCulture);
        return new(After("seen-time"), After("active-time"));
    }
}
