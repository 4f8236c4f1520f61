using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using FsCheck;
using FsCheck.Fluent;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

/// <summary>
/// The scrub finds what changed by itself, and never takes for that what the keyspace was told to change.
/// </summary>
[Trait("Category", "Gate")]
public sealed class ScrubTests : IDisposable
{
    private readonly Keyspace _keyspace = new(hashSeed: 42);

    public void Dispose() => _keyspace.Dispose();

    [Fact]
    public void No_change_between_two_steps_of_the_scrub_is_taken_for_a_corruption()
    {
        // Keys of one slot, so that one partition grows from 16 buckets to 256 and is emptied, while it is scrubbed.
        var steps = (
            from step in DigestTests.Steps
            from buckets in Gen.Choose(0, 12)
            from flush in Gen.Choose(0, 80)
            select (Step: flush == 0 ? step with { Change = DigestTests.Change.FlushAll } : step, buckets)).ListOf();
        Prop.ForAll(steps.ToArbitrary(), list =>
            {
                using var keyspace = new Keyspace(hashSeed: 7);
                ScrubUpTo(keyspace, Slot.Of("{s}"u8) >> 8);
                foreach (var (step, buckets) in list)
                {
                    if (step.Change is DigestTests.Change.Put or DigestTests.Change.PutWithExpiry)
                        keyspace.Put(
                            $"{{s}}{step.Key}",
                            new string('v', step.Size),
                            (ulong)step.Clock,
                            step.Change == DigestTests.Change.Put ? 0 : step.Clock);
                    else if (step.Change == DigestTests.Change.Delete)
                        keyspace.Delete($"{{s}}{step.Key}", (ulong)step.Clock);
                    else
                        DigestTests.Apply(keyspace, step);
                    keyspace.Scrub(buckets);
                }
                ScrubAll(keyspace);
                keyspace.Mismatches.ShouldBe(0);
                keyspace.KeptDigests().ShouldBe(keyspace.DerivedDigests());
            })
            .Check(PropertyRuns.Of(200).WithEndSize(600));
    }

    [Fact]
    public void A_partition_that_doubles_and_is_overwritten_under_the_scrub_is_sound()
    {
        ulong clock = 0;
        for (var i = 0; i < 20_000; i++)
        {
            _keyspace.Put($"{{s}}{i}", "v", ++clock);
            _keyspace.Put($"{{s}}{(i * 7_919L) % (i + 1)}", "w", ++clock);
            if (i % 16 == 0)
                _keyspace.Scrub(3);
        }
        ScrubAll(_keyspace);
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(0);
    }

    [Fact]
    public void A_byte_that_changed_by_itself_is_found_once_and_its_slot_shows_what_is_there()
    {
        for (var i = 0; i < 1_000; i++)
            _keyspace.Put("k" + i, "value", 1);
        ScrubAll(_keyspace);
        var sound = _keyspace.SlotDigest(Slot.Of("k500"u8));
        Corrupt("k500"u8);
        _keyspace.SlotDigest(Slot.Of("k500"u8)).ShouldBe(sound);
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(1);
        _keyspace.LastMismatch.ShouldBe(Slot.Of("k500"u8));
        _keyspace.SlotDigest(Slot.Of("k500"u8)).ShouldNotBe(sound);
        _keyspace.KeptDigests().ShouldBe(_keyspace.DerivedDigests());
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(1);
    }

    [Fact]
    public void A_corruption_that_was_overwritten_still_left_a_wrong_digest_which_the_scrub_puts_right()
    {
        _keyspace.Put("k", "value", 1);
        Corrupt("k"u8);
        _keyspace.Put("k", "other", 2);
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(1);
        using var sound = new Keyspace(hashSeed: 1);
        sound.Put("k", "other", 2);
        _keyspace.Digest().ShouldBe(sound.Digest());
    }

    [Fact]
    public void A_corrupt_long_value_is_found_despite_its_kept_hash_and_leaves_no_trace_when_it_is_replaced()
    {
        _keyspace.Put("k", new string('v', 5_000), 1);
        Corrupt("k"u8);
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(1);

        _keyspace.Put("k", new string('w', 5_000), 2);
        _keyspace.KeptDigests().ShouldBe(_keyspace.DerivedDigests());
        ScrubAll(_keyspace);
        _keyspace.Mismatches.ShouldBe(1);
    }

    [Fact]
    public void A_step_spends_no_more_than_it_was_given_and_a_large_value_counts_as_many()
    {
        for (var i = 0; i < 64; i++)
            _keyspace.Put("k" + i, new string('x', 100_000), 1);
        var steps = 1;
        while (!_keyspace.Scrub(100))
            steps++;
        steps.ShouldBeInRange(60, 80);
    }

    private static void ScrubUpTo(Keyspace keyspace, int partition)
    {
        // An empty partition costs one bucket.
        for (var i = 0; i < partition; i++)
            keyspace.Scrub(1);
    }

    private static void ScrubAll(Keyspace keyspace)
    {
        // What was left of a pass, then a whole one.
        for (var passes = 0; passes < 2;)
        {
            if (keyspace.Scrub(1_000))
                passes++;
        }
    }

    private void Corrupt(ReadOnlySpan<byte> key)
    {
        _keyspace.TryGet(key, out var entry).ShouldBeTrue();
        Unsafe.AsRef(in MemoryMarshal.GetReference(entry.Value)) ^= 4;
    }
}
