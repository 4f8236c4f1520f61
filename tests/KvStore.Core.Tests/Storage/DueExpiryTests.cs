using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

/// <summary>The sweep of expiry, which skips the partitions in which nothing is due.</summary>
public sealed class DueExpiryTests
{
    [Fact]
    public void It_visits_no_bucket_until_a_deadline_has_passed()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        for (var i = 0; i < 5_000; i++)
            keyspace.Put($"k{i}", "v", clock: 1, expiresAtMs: 1_000);
        keyspace.Put("early", "v", clock: 1, expiresAtMs: 10);
        var expired = 0;
        keyspace.ExpireDue(0, int.MaxValue, nowMs: 10, ref expired);

        keyspace.ExpireDue(0, buckets: 1, nowMs: 999, ref expired).ShouldBe(0UL);
        keyspace.ExpireDue(0, buckets: 1, nowMs: 1_000, ref expired).ShouldNotBe(0UL);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void It_leaves_nothing_that_a_sweep_of_all_partitions_would_find(int seed)
    {
        var random = new Random(seed);
        using var keyspace = new Keyspace(hashSeed: (ulong)seed);
        var (cursor, expired) = (0UL, 0);
        for (var nowMs = 1; nowMs < 3_000; nowMs++)
        {
            keyspace.Advance(nowMs);
            Write(keyspace, random, nowMs);
            cursor = keyspace.ExpireDue(cursor, random.Next(1, 30), nowMs, ref expired);
            if (nowMs % 20 != 0)
                continue;
            keyspace.ExpireDue(cursor, int.MaxValue, nowMs, ref expired);
            cursor = keyspace.ExpireDue(0, int.MaxValue, nowMs, ref expired);
            keyspace.ExpireAll(nowMs).ShouldBe(0, $"at {nowMs} ms");
        }
        expired.ShouldBeGreaterThan(500);
    }

    // Strings that are overwritten in place, members with deadlines, and the deadlines of fields.
    private static void Write(Keyspace keyspace, Random random, int nowMs)
    {
        var key = Encoding.ASCII.GetBytes($"k{random.Next(40)}");
        byte[] member = [(byte)random.Next(8)];
        var deadlineMs = random.Next(4) == 0 ? 0 : nowMs + random.Next(1, 400);
        var entry = new EntryView(Version(nowMs, 0), EntryKind.Value, deadlineMs, "value"u8);
        switch (random.Next(3))
        {
            case 0:
                keyspace.Apply(key, entry, out _, out _);
                break;
            case 1:
                keyspace.Apply(new StorageKey(1, key, KeyType.Hash, member).ToArray(), entry, out _, out _);
                break;
            default:
                var field = new StorageKey(2, key, KeyType.Hash, member);
                keyspace.Apply(field.ToArray(), new(Version(nowMs, 0), EntryKind.Value, 0, "value"u8), out _, out _);
                var deadline = new EntryView(Version(nowMs, 1), EntryKind.Value, nowMs + random.Next(1, 400), []);
                keyspace.Apply(field.As(KeyTypes.FieldDeadline).ToArray(), deadline, out _, out _);
                break;
        }
    }

    private static VersionStamp Version(int nowMs, uint counter) =>
        new(((ulong)nowMs << HybridClock.CounterBits) + counter, new(1));
}
