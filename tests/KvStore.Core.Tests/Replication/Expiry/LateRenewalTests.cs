using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>Expiry entries that arrive after the key has expired, or before its members.</summary>
public sealed class LateRenewalTests : IDisposable
{
    private readonly RenewalStage _stage = new(replicas: 3);

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("DEL", false, false)]
    [InlineData("DEL", true, false)]
    [InlineData("HDEL", true, false)]
    [InlineData("FLUSHDB", false, false)]
    [InlineData("FLUSHDB", true, false)]
    [InlineData("FLUSHDB", false, true)]
    [InlineData("FLUSHDB", true, true)]
    public void A_renewal_does_not_undo_the_deletion_of_an_expired_key(string command, bool isHash, bool hasArrived)
    {
        if (isHash)
        {
            _stage.SetField(_stage.A, "f");
            _stage.Expire(_stage.A, _stage.In(1_000));
        }
        else
        {
            _stage.Set(_stage.A, "v", _stage.In(1_000));
        }
        _stage.Cluster.DeliverAll();
        _stage.Expire(_stage.A, 0);
        _stage.Cluster.NowMs += 1_000;
        if (hasArrived)
        {
            _stage.Read(_stage.B).Contents.ShouldBeNull();
            _stage.Cluster.DeliverAll();
        }
        if (command == "DEL")
            _stage.Cluster.Turn(_stage.B, static r => r.Writes.Delete("k"u8).ShouldBeFalse());
        else if (command == "HDEL")
            _stage.DeleteField(_stage.B, "f");
        else
            _stage.Cluster.Turn(_stage.B, static r => r.Writes.BeginFlush(0).Complete());
        _stage.Heal();
        _stage.AllShouldShow(null);
    }

    [Fact]
    public void A_hash_keeps_a_deadline_that_arrives_before_its_fields()
    {
        var third = _stage.Cluster.Replicas[2];
        _stage.Cluster.Loses = (from, to, _) => from == third.Incarnation && to == _stage.B.Incarnation;
        _stage.SetField(third, "a");
        _stage.Cluster.DeliverAll();
        var deadlineMs = _stage.In(60_000);
        _stage.Expire(_stage.A, deadlineMs);
        _stage.Cluster.DeliverAll();
        _stage.Read(_stage.B).Contents.ShouldBeNull();
        _stage.SetField(_stage.B, "b");
        _stage.Heal(10_000);
        _stage.AllShouldShow("a b", deadlineMs);
    }

    [Fact]
    public void Recovery_keeps_a_value_that_was_fetched_again_between_two_renewals()
    {
        var expiry = new StorageKey(0, "k"u8).Expiry.ToArray();
        using var replica = new Replica(new ReplicaSettings(), new(1), hashSeed: 1, "n1");
        replica.Advance(2_500);
        var valueHash = BitConverter.GetBytes(ContentHash.OfValue("v"u8));
        replica.Persistence.Restore(Entry(RecordKind.Expired, 1, 1_000, "k"u8, valueHash));
        replica.Persistence.Restore(Entry(RecordKind.Value, 2, 2_000, expiry, []));
        replica.Persistence.Restore(Entry(RecordKind.Value, 1, 1_000, "k"u8, "v"u8));
        replica.Persistence.Restore(Entry(RecordKind.Value, 3, 3_000, expiry, []));
        replica.Data.Live.TryGet("k"u8, out var entry).ShouldBeTrue();
        entry.ExpiresAtMs.ShouldBe(3_000);
    }

    [Fact]
    public void Expired_fields_are_fetched_again_when_a_renewal_with_earlier_bounds_wins()
    {
        _stage.SetField(_stage.A, "old");
        _stage.Expire(_stage.A, _stage.In(1_000));
        _stage.Cluster.DeliverAll();
        _stage.Partition();
        _stage.Expire(_stage.A, _stage.In(60_000));
        _stage.Cluster.NowMs += 1_000;
        _stage.SetField(_stage.B, "new");
        _stage.Expire(_stage.B, _stage.In(60_000));
        _stage.Expire(_stage.B, _stage.In(60_000));
        _stage.Expire(_stage.A, 0);
        _stage.Heal(10_000);
        _stage.AllShouldShow("new old");
    }

    private static EntriesItem Entry(
        RecordKind kind, ulong clock, long deadlineMs, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var record = new EntryRecord(kind, new VersionStamp(clock, new(9)), default, deadlineMs, name, value);
        var bytes = new byte[EntryRecord.MaxSize(name.Length, value.Length)];
        return new EntriesItem(1, bytes.AsMemory(0, record.Write(bytes, IncarnationId.None)));
    }
}
