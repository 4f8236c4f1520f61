using KvStore.Core.Memory;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <content>When records were used, and a sample of them for the keyspace to choose from.</content>
internal sealed unsafe partial class Partition
{
    /// <summary>
    /// A live key of a random bucket, or of the first after it that has one; null when there was none.
    /// </summary>
    /// <param name="random">Any number.</param>
    /// <param name="probes">How many buckets may be looked at.</param>
    /// <param name="nowMs">When the record is live.</param>
    /// <param name="mustFree">Leaves out those whose tombstone would be as large.</param>
    public Record* Sample(ulong random, int probes, long nowMs, bool mustFree)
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
                if (mustFree && !FreesMemory(record))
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

    /// <summary>As <see cref="Keyspace.TryMeasure"/>, in units of access times.</summary>
    public bool TryMeasure(Record* key, long nowMs, uint accessTime, out int idleUnits, out long bytes)
    {
        idleUnits = IdleUnits(key, accessTime);
        bytes = Arena.Capacity(key->Size);
        if (!MembersOf(key).WithValues.Exists)
            return MembersOf(key).HasLiveString(nowMs);
        var set = MembersOf(key).VisibleAt(nowMs);
        if (set.Large != null)
            bytes += set.Large->Bytes;
        if (set.Exists && set.Count > set.Live)
            bytes -= (bytes - key->OwnSize) * (set.Count - set.Live) / set.Count;
        return set.Exists;
    }

    /// <summary>
    /// Notes that a client used a key or one of its members. False if that was known for this time.
    /// </summary>
    public static bool Touch(Record* key, uint accessTime)
    {
        // A line of memory that is not written to need not be written back.
        if (key->LastAccess == accessTime)
            return false;
        key->LastAccess = accessTime;
        return true;
    }

    /// <summary>
    /// For how long a key was not used. Of a clock that was set back since, it counts as just used.
    /// </summary>
    public static int IdleUnits(Record* key, uint accessTime) => Math.Max((int)(accessTime - key->LastAccess), 0);

    // A collection leaves one tombstone, whatever its size.
    private bool FreesMemory(Record* key) =>
        MembersOf(key).WithValues.Exists || Arena.Capacity(key->TombstoneSize) < Arena.Capacity(key->Size);
}
