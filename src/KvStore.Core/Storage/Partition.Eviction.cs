using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Storage;

/// <content>A sample of records for the keyspace to choose from.</content>
internal sealed unsafe partial class Partition
{
    /// <summary>
    /// A live key of a random bucket, or of the first after it that has one; null when there was none.
    /// </summary>
    /// <param name="random">Any number.</param>
    /// <param name="probes">How many buckets may be looked at.</param>
    /// <param name="nowMs">When the record is live.</param>
    /// <param name="mustFree">Leaves out those whose tombstone would be as large.</param>
    /// <param name="isVolatile">Leaves out those without an expiry.</param>
    /// <param name="heardClock">As in <see cref="Keyspace.SampleForEviction"/>.</param>
    public Record* Sample(ulong random, int probes, long nowMs, bool mustFree, bool isVolatile, ulong heardClock)
    {
        for (var at = random; probes-- > 0; at++)
        {
            var seen = 0UL;
            Record* chosen = null;
            for (var link = Keys.Buckets[at]; link != 0; link = BucketTable.Next(link))
            {
                var record = KeyTable.RecordAt(link);
                if (MembersOf(record).TypeAt(nowMs) == KeyType.None && !MembersOf(record).HasLiveString(nowMs))
                    continue;
                if ((mustFree && !FreesMemory(record, isVolatile)) || (isVolatile && DeadlineOf(record, nowMs) == 0))
                    continue;
                if (isVolatile && MayHaveLostDeadline(record, heardClock))
                    continue;
                // Each of a chain with an equal chance.
                if ((random >> 32) % ++seen == 0)
                    chosen = record;
            }
            if (chosen != null)
                return chosen;
        }
        return null;
    }

    /// <summary>As <see cref="Keyspace.TryMeasure"/>.</summary>
    public bool TryMeasure(Record* key, long nowMs, out long bytes)
    {
        var members = MembersOf(key);
        // With the link in its bucket.
        bytes = sizeof(ulong) + Arena.Capacity(key->Size) + ColdEntries.BytesOf(this, key);
        bytes += members.Expiry == null ? 0 : Arena.Capacity(members.Expiry->Size);
        // Tombstones and retired sets are about to be freed.
        for (var set = members.First; set.Exists; set = set.Next)
        {
            if (set.Large != null)
                bytes += set.IsRetired ? 0 : set.Large->FindLiveBytes();
            else
                bytes -= new EntryPlace { Key = key }.FirstIn(set).Members.TombstoneBytes();
        }
        return members.WithValues.Exists ? members.VisibleAt(nowMs).Exists : members.HasLiveString(nowMs);
    }

    /// <summary>When a live key expires, in Unix milliseconds; 0 for never.</summary>
    public long DeadlineOf(Record* key, long nowMs) => MembersOf(key).VisibleAt(nowMs) is { Exists: true } set
        ? MembersOf(key).ExpiresAtMs(set)
        : Expirer.ExpiryOf(new() { Key = key, Exists = true }).TimeMs;

    // A peer may have removed the deadline before the newest member was written. The tombstone would outrank that.
    private bool MayHaveLostDeadline(Record* key, ulong heardClock) =>
        MembersOf(key).NewestVersion().Clock > Math.Max(heardClock, MembersOf(key).Rule.Version.Clock);

    // A collection leaves one tombstone, whatever its size.
    private bool FreesMemory(Record* key, bool isBackdated) =>
        MembersOf(key).WithValues.Exists || Arena.Capacity(key->TombstoneSize(isBackdated)) < Arena.Capacity(key->Size);
}
