using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication;

/// <summary>The flush of one database, as it reaches other replicas and the disk.</summary>
public sealed class DatabaseFlushTests : IDisposable
{
    private readonly ReplicaCluster _cluster = new(3, new() { Durable = true, BacklogBytes = 256 });

    public DatabaseFlushTests()
    {
        _cluster.Run(2_000);
        Write(_cluster.Replicas[0], "old");
        _cluster.Run(500);
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Flushes_on_both_sides_of_a_partition_spare_each_others_databases()
    {
        var (one, apart) = (_cluster.Replicas[0], _cluster.Replicas[2]);
        _cluster.Loses = (from, to, _) => from == apart.Incarnation || to == apart.Incarnation;
        Write(one, "here");
        Write(apart, "apart");
        _cluster.Run(100);
        _cluster.Turn(one, static replica => replica.Writes.TryFlush(0).ShouldBeTrue());
        _cluster.Turn(apart, static replica => replica.Writes.TryFlush(1).ShouldBeTrue());

        // Only sync sessions bring them.
        _cluster.Loses = static (_, _, message) => message is Mutations;
        _cluster.Run(30_000);

        _cluster.CheckIdentical();
        Counts(one).ShouldBe([0, 0, 3]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_keeps_the_flush_version(bool takesSnapshot)
    {
        var replica = _cluster.Replicas[1];
        Flush(database: 1);
        if (takesSnapshot)
            _cluster.StepSnapshot(replica);
        while (_cluster.IsSnapshotting(replica))
            _cluster.StepSnapshot(replica);
        var flushes = replica.Data.Flushes;

        _cluster.Crash(replica);
        _cluster.Loses = static (_, _, _) => true;
        var again = _cluster.StartAgain(replica.Incarnation);

        again.Data.Flushes.ShouldBe(flushes);
        Counts(again).ShouldBe([1, 0, 1]);
    }

    [Fact]
    public void A_snapshot_goes_on_and_is_true_without_the_log_after_it()
    {
        var replica = _cluster.Replicas[1];
        for (var i = 0; i < 20; i++)
            Write(replica, $"k{i}");
        _cluster.Run(500);
        _cluster.StepSnapshot(replica);
        _cluster.Syncs = static _ => false;

        Flush(database: 1);

        replica.Persistence.IsSnapshotVoid.ShouldBeFalse();
        while (_cluster.IsSnapshotting(replica))
            _cluster.StepSnapshot(replica);
        _cluster.Crash(replica);
        _cluster.Loses = static (_, _, _) => true;
        Counts(_cluster.StartAgain(replica.Incarnation, syncedOnly: true)).ShouldBe([21, 0, 21]);
    }

    private static long[] Counts(Replica replica) =>
        [.. Enumerable.Range(0, 3).Select(database => replica.Data.Keyspace.CountsOf(database).Keys)];

    private void Flush(int database)
    {
        _cluster.Turn(_cluster.Replicas[0], replica => replica.Writes.TryFlush(database).ShouldBeTrue());
        _cluster.Run(500);
    }

    private void Write(Replica replica, string key) => _cluster.Turn(replica, _ =>
    {
        for (var database = 0; database < 3; database++)
            replica.Writes.Set(new StorageKey(database, Encoding.ASCII.GetBytes(key)).ToArray(), "v"u8);
    });
}
