using KvStore.Commands.Tests.Routing;
using KvStore.Core;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>One write that takes seconds to cross a link. As in the transport, only statuses overtake it.</summary>
public sealed class SlowLinkTests : IDisposable
{
    private const int WriteBytes = 400_000;

    private static readonly string[] Write =
        ["MULTI", .. Enumerable.Range(0, 8).Select(static i => $"SET k{i} {new string('v', WriteBytes / 8)}"), "EXEC"];

    private readonly Dictionary<(IncarnationId From, IncarnationId To), (double FreeAtMs, long Bytes)> _links = [];
    private readonly List<(double DueMs, (IncarnationId, IncarnationId, PeerMessage) Sent)> _queued = [];
    private TestGroups _nodes = null!;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("linearizable", "n1", 1_000_000, 2)]
    [InlineData("linearizable", "n2", 1_000_000, 3)]
    [InlineData("linearizable", "n1", 160_000, 2)]
    [InlineData("leader", "n2", 1_000_000, 3)]
    [InlineData("one", "n1", 1_000_000, 2)]
    [InlineData("one", "n2", 360_000, 2)]
    public void A_large_write_crosses_each_link_once_and_the_leader_stays(
        string level, string node, int longestMessageBytes, int crossings)
    {
        Start(new ReplicaSettings { LongestMessageBytes = longestMessageBytes });
        var client = _nodes.Connect(node);
        client.Lines($"CONSISTENCY {level}", "INCR n");

        client.Begin(Write);
        RunSlowly();

        client.AwaitLines().ShouldEndWith("OK OK");
        CheckCrossings(crossings);
    }

    [Theory]
    [InlineData(1_000_000)]
    [InlineData(1_000)]
    public void A_slow_backfill_or_sync_session_is_not_requested_again(int backlogBytes)
    {
        Start(new ReplicaSettings { BacklogBytes = backlogBytes });
        var behind = _nodes["n3"].Replica.Incarnation;
        _nodes.Net.Loses = (_, to, message) => to == behind && message is Mutations;
        _nodes.Connect("n1").Lines(Write);
        _nodes.Run(100);

        RunSlowly();

        CheckCrossings(1);
    }

    [Fact]
    public void A_replica_without_a_vote_is_sent_a_large_entry_without_asking()
    {
        Start(new ReplicaSettings());
        _nodes.Net.Turn(_nodes["n1"].Replica, static r => r.Administration.ChangeVoters(null, "n3").ShouldBeNull());
        _nodes.Run(3_000);
        _nodes.Connect("n1").Lines(["CONSISTENCY linearizable", .. Write]);
        _nodes.Run(100);

        _nodes.Connect("n3").Lines("EXISTS k0 k7").ShouldBe("2");
    }

    private void Start(ReplicaSettings settings)
    {
        _nodes = TestGroups.OfDefaultGroup(settings with { AntiEntropyIntervalMs = 0 }, "n1", "n2", "n3");
        _nodes.Run(2_000);
    }

    private void CheckCrossings(int crossings)
    {
        _links.Values.Sum(static link => link.Bytes)
            .ShouldBeInRange(crossings * WriteBytes, (crossings * WriteBytes) + (WriteBytes / 10));
        _nodes.Connect("n3").Lines("EXISTS k0 k7").ShouldBe("2");
        _nodes["n3"].Replica.Leadership.LeaderName.ShouldBe("n1");
    }

    private void RunSlowly()
    {
        var net = _nodes.Net;
        net.UnderWay.RemoveAll(sent => Queue(sent.From, sent.To, sent.Message));
        net.Loses = Queue;
        for (var tick = 0; tick < 120; tick++)
        {
            _nodes.Run(100);
            net.UnderWay.AddRange(_queued.Where(m => m.DueMs <= net.NowMs).Select(static m => m.Sent));
            _queued.RemoveAll(m => m.DueMs <= net.NowMs);
        }
        net.Loses = static (_, _, _) => false;
    }

    // The links to n3 are slower, so it is still receiving when the others have the write.
    private bool Queue(IncarnationId from, IncarnationId to, PeerMessage message)
    {
        if (from == to || message is ReplicaStatus or ReachReport)
            return false;
        var (link, bytes) = (_links.GetValueOrDefault((from, to)), PeerCodec.Encode(message).Length);
        var bytesPerMs = to == _nodes["n3"].Replica.Incarnation ? 80.0 : 160.0;
        var dueMs = Math.Max(link.FreeAtMs, _nodes.Net.NowMs) + (bytes / bytesPerMs);
        _links[(from, to)] = (dueMs, link.Bytes + bytes);
        _queued.Add((dueMs, (from, to, message)));
        return true;
    }
}
