using System.Text;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

/// <summary>Entries as tests write them: texts, a number for a version, all of one process start.</summary>
internal static class TestEntries
{
    public static ApplyOutcome Put(
        this Keyspace keyspace, string key, string value, ulong clock, long expiresAtMs = 0) =>
        keyspace.Apply(key, EntryKind.Value, value, clock, expiresAtMs);

    public static ApplyOutcome Delete(this Keyspace keyspace, string key, ulong clock) =>
        keyspace.Apply(key, EntryKind.Deleted, "", clock, 0);

    public static int ExpireAll(this Keyspace keyspace, long nowMs)
    {
        var expired = 0;
        keyspace.Expire(0, int.MaxValue, nowMs, ref expired).ShouldBe(0UL);
        return expired;
    }

    public static int CollectAll(this Keyspace keyspace, ulong upToClock)
    {
        var collected = 0;
        keyspace.Collect(0, int.MaxValue, upToClock, expiredByMs: long.MaxValue, ref collected).ShouldBe(0UL);
        return collected;
    }

    /// <summary>The digests as they were computed before they were kept: by a walk over everything.</summary>
    public static UInt128[] DerivedDigests(this Keyspace keyspace)
    {
        var visitor = new DigestVisitor(new UInt128[Slot.Count]);
        for (var partition = 0; partition < Keyspace.Partitions; partition++)
        {
            ulong cursor = 0;
            do
                cursor = keyspace.ScanSlots(partition, SlotSet.All, cursor, 1_000, ref visitor);
            while (cursor != 0);
        }
        return visitor.Digests;
    }

    public static UInt128[] KeptDigests(this Keyspace keyspace) =>
        [.. Enumerable.Range(0, Slot.Count).Select(keyspace.SlotDigest)];

    private static ApplyOutcome Apply(
        this Keyspace keyspace, string key, EntryKind kind, string value, ulong clock, long expiresAtMs) =>
        keyspace.Apply(
            Encoding.UTF8.GetBytes(key),
            new EntryView(new VersionStamp(clock, new(1)), kind, expiresAtMs, Encoding.UTF8.GetBytes(value)),
            out _,
            out _);

    private readonly struct DigestVisitor(UInt128[] digests) : IEntryVisitor
    {
        private readonly HashSet<UInt128> _deadlines = [];

        public UInt128[] Digests => digests;

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            // A walk repeats a deadline before the members that it applies to.
            var term = ContentHash.DigestTerm(key, entry);
            if (StorageKey.Parse(key) is { IsExpiry: false, IsFieldDeadline: false } || _deadlines.Add(term))
                digests[Slot.Of(key)] += term;
        }
    }
}
