using FsCheck;
using FsCheck.Fluent;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

/// <summary>The kept digests are what a walk over the records would find, whatever happened to the keyspace.</summary>
public sealed class DigestTests : IDisposable
{
    private readonly Keyspace _keyspace = new(hashSeed: 42);

    public enum Change
    {
        Put,
        PutWithExpiry,
        Delete,
        Expire,
        Collect,
        RaiseFlushVersion,
        FlushAll,
    }

    public sealed record Step(Change Change, int Key, int Size, int Clock);

    internal static Gen<Step> Steps =>
        from change in Gen.Frequency(
            (12, Gen.Constant(Change.Put)),
            (4, Gen.Constant(Change.PutWithExpiry)),
            (4, Gen.Constant(Change.Delete)),
            (2, Gen.Constant(Change.Expire)),
            (2, Gen.Constant(Change.Collect)),
            (1, Gen.Constant(Change.RaiseFlushVersion)))
        from key in Gen.Choose(0, 200)
        // From 1,024 bytes on a record keeps its value's hash.
        from size in Gen.Frequency((4, Gen.Choose(0, 300)), (1, Gen.Choose(1_000, 1_060)))
        from clock in Gen.Choose(1, 1_000)
        select new Step(change, key, size, clock);

    public void Dispose() => _keyspace.Dispose();

    [Fact]
    public void Any_changes_leave_the_digests_that_a_walk_would_find()
    {
        var steps = Gen.Frequency((20, Steps), (1, Gen.Constant(new Step(Change.FlushAll, 0, 0, 2_000)))).ListOf();
        Prop.ForAll(steps.ToArbitrary(), list =>
            {
                using var keyspace = new Keyspace(hashSeed: 7);
                foreach (var step in list)
                    Apply(keyspace, step);
                keyspace.KeptDigests().ShouldBe(keyspace.DerivedDigests());
            })
            .Check(PropertyRuns.Of(60).WithEndSize(400));
    }

    [Fact]
    public void A_partition_and_the_keyspace_sum_up_their_slots()
    {
        for (var i = 0; i < 1_000; i++)
            _keyspace.Put("k" + i, "v" + i, 1);
        UInt128 all = ContentHash.DigestTerm([], new EntryView(_keyspace.Flushes.OfAll, EntryKind.Deleted, 0, []));
        for (var partition = 0; partition < Keyspace.Partitions; partition++)
        {
            UInt128 sum = 0;
            for (var slot = partition << 8; slot < (partition + 1) << 8; slot++)
                sum += _keyspace.SlotDigest(slot);
            _keyspace.PartitionDigest(partition).ShouldBe(sum);
            all += sum;
        }
        _keyspace.Digest().ShouldBe(all);
    }

    [Fact]
    public void A_change_shows_in_the_slot_of_its_key_and_nowhere_else()
    {
        _keyspace.Put("a", "1", 1);
        var before = _keyspace.KeptDigests();
        _keyspace.Put("b", "2", 1);
        var after = _keyspace.KeptDigests();
        Enumerable.Range(0, Slot.Count).Where(s => before[s] != after[s]).ShouldBe([Slot.Of("b"u8)]);
    }

    [Fact]
    public void Expiry_changes_no_digest_of_any_slot()
    {
        for (var i = 0; i < 300; i++)
            _keyspace.Put("k" + i, new string('x', i * 10), 1, expiresAtMs: 1 + (i % 2 * 1_000));
        var before = _keyspace.KeptDigests();
        _keyspace.ExpireAll(nowMs: 500).ShouldBe(150);
        _keyspace.KeptDigests().ShouldBe(before);
        _keyspace.DerivedDigests().ShouldBe(before);
    }

    [Fact]
    public void A_value_stored_again_from_where_it_lies_is_digested_before_it_moves()
    {
        _keyspace.Put("k", new string('x', 100), 1);
        _keyspace.TryGet("k"u8, out var entry).ShouldBeTrue();
        _keyspace.Apply("k"u8, new EntryView(new(2, new(1)), EntryKind.Value, 99, entry.Value), out _, out _);
        _keyspace.KeptDigests().ShouldBe(_keyspace.DerivedDigests());
    }

    [Fact]
    public void A_flush_of_everything_leaves_the_digests_of_an_empty_keyspace()
    {
        for (var i = 0; i < 1_000; i++)
            _keyspace.Put("k" + i, "v", 1);
        _keyspace.Flush(new(new(2, new(1)))).ShouldBe(1_000);
        _keyspace.KeptDigests().ShouldAllBe(static d => d == 0);
        using var other = new Keyspace(hashSeed: 43);
        other.Digest().ShouldNotBe(_keyspace.Digest());
        other.Flush(new(new(2, new(1))));
        other.Digest().ShouldBe(_keyspace.Digest());
    }

    internal static void Apply(Keyspace keyspace, Step step)
    {
        var clock = (ulong)step.Clock;
        switch (step.Change)
        {
            case Change.Put:
                keyspace.Put("k" + step.Key, new string('v', step.Size), clock);
                break;
            case Change.PutWithExpiry:
                keyspace.Put("k" + step.Key, new string('w', step.Size), clock, expiresAtMs: step.Clock);
                break;
            case Change.Delete:
                keyspace.Delete("k" + step.Key, clock);
                break;
            case Change.Expire:
                keyspace.ExpireAll(step.Clock);
                break;
            case Change.Collect:
                keyspace.CollectAll(clock);
                break;
            default:
                // Low ones, so that something stays above it, except for a flush.
                keyspace.Flush(new(new(step.Change == Change.FlushAll ? clock : clock / 10, new(1))));
                break;
        }
    }
}
