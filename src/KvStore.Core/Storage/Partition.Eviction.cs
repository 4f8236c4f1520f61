using KvStore.Core.Memory;

namespace KvStore.Core.Storage;

/// <content>When records were used, and a sample of them for the keyspace to choose from.</content>
internal sealed unsafe partial class Partition
{
    /// <summary>
    /// A live record of a random bucket, or of the first after it that has one; null when there was none.
    /// </summary>
    /// <param name="random">Any number.</param>
    /// <param name="probes">How many buckets may be looked at.</param>
    /// <param name="nowMs">When the record is live.</param>
    /// <param name="mustFree">Leaves out those whose tombstone would be as large.</param>
    public Record* Sample(ulong random, int probes, long nowMs, bool mustFree)
    {
        var mask = (ulong)_buckets.Length - 1;
        for (var at = random & mask; probes-- > 0; at = (at + 1) & mask)
        {
            var seen = 0UL;
            Record* chosen = null;
            for (var link = _buckets[at]; link != 0; link = RecordAt(link)->Next)
            {
                var record = RecordAt(link);
                if (!IsLive(record, nowMs))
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
    public bool TryMeasure(Record* key, long nowMs, int samples, uint accessTime, out int idleUnits, out long bytes)
    {
        idleUnits = IdleUnits(key, accessTime);
        bytes = Arena.Capacity(key->Size);
        var members = RingOf(key);
        if (members.Live == 0)
            return IsLive(key, nowMs);
        if (!members.HasLiveMember(nowMs))
            return false;
        bytes += members.EstimateBytes(samples);
        return true;
    }

    /// <summary>
    /// Notes that a client used a record, and with a member its collection, which is evicted as a whole.
    /// </summary>
    public void Touch(Record* record, uint accessTime)
    {
        // A line of memory that is not written to need not be written back.
        if (record->LastAccess == accessTime)
            return;
        record->LastAccess = accessTime;
        if (record->IsMember)
            OwnerOf(record)->LastAccess = accessTime;
    }

    /// <summary>
    /// For how long a record was not used, or the collection of a member. Of a clock that was set back since, it counts
    /// as just used.
    /// </summary>
    public int IdleUnits(Record* record, uint accessTime)
    {
        var used = record->IsMember ? OwnerOf(record) : record;
        return Math.Max((int)(accessTime - used->LastAccess), 0);
    }

    // A member goes with its whole collection, which leaves one tombstone.
    private static bool FreesMemory(Record* record) =>
        record->IsMember || Arena.Capacity(record->TombstoneSize) < Arena.Capacity(record->Size);
}
