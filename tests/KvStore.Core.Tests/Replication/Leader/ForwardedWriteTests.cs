using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>Questions about the writes that a leader has made for other nodes.</summary>
public sealed class ForwardedWriteTests : IDisposable
{
    private readonly ReplicaCluster _cluster = new(0, new ReplicaSettings { BacklogBytes = 1024 });
    private readonly Replica _leader;
    private readonly Replica _next;
    private readonly Replica _caller;

    public ForwardedWriteTests() => (_leader, _next, _caller) = (Start(), Start(), Start());

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_peer_that_is_asked_before_it_has_a_forwarded_write_acknowledges_when_it_arrives()
    {
        var writes = new ForwardedWrites();
        _cluster.Turn(_leader, static r => ReplicaCluster.Set(r, "k", "v"));
        writes.Note(_leader.Incarnation, 1);
        _cluster.DeliverFirst<Mutations>(_caller);
        _cluster.Turn(_caller, r => r.Quorum.AskAcknowledgements(writes));
        _cluster.DeliverFirst<AcknowledgeRequest>(_next);
        _cluster.DeliverFirst<Acknowledge>(_caller);
        _caller.Quorum.CountHolding(0, writes).ShouldBe(1);
        _cluster.DeliverAll();
        _caller.Quorum.CountHolding(0, writes).ShouldBe(2);
    }

    [Theory]
    [InlineData(1, "k1", false)]
    [InlineData(1, "k2", true)]
    [InlineData(0, "k1", true)]
    [InlineData(0, "other", false)]
    public void The_next_leader_finds_the_keys_that_its_predecessor_wrote_last(int after, string key, bool isWritten)
    {
        WriteAndCrash(keys: 2);
        _next.Leadership.MayHaveWritten(_leader.Incarnation, after, System.Text.Encoding.ASCII.GetBytes(key))
            .ShouldBe(isWritten);
    }

    [Fact]
    public void Writes_that_have_left_the_backlog_may_have_been_to_any_key()
    {
        WriteAndCrash(keys: 100);
        _next.Leadership.MayHaveWritten(_leader.Incarnation, 0, "other"u8).ShouldBeTrue();
        _next.Leadership.MayHaveWritten(_leader.Incarnation, 99, "other"u8).ShouldBeFalse();
    }

    private void WriteAndCrash(int keys)
    {
        foreach (var n in Enumerable.Range(1, keys))
            _cluster.Turn(_leader, r => ReplicaCluster.Set(r, $"k{n}", "v"));
        _cluster.DeliverAll();
        _cluster.Crash(_leader);
        _cluster.Run(3_000);
    }

    private Replica Start()
    {
        var replica = _cluster.Start();
        _cluster.Run(2_000);
        return replica;
    }
}
