using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views;

/// <summary>The few facts about its replica that a data command may read. It can change nothing through them.</summary>
internal readonly struct ReplicaFacts(Replica replica)
{
    /// <inheritdoc cref="Replica.Incarnation"/>
    public IncarnationId Incarnation => replica.Incarnation;

    /// <summary>An update of a JSON document above this length is logged and sent as a patch.</summary>
    public int PatchedAboveBytes => replica.Data.Writes.Documents.PatchedAboveBytes;

    /// <summary>The most members that a trim should delete before other clients are served.</summary>
    public int MembersPerSlice => replica.Writes.MembersPerSlice;

    /// <summary>The most members that a trim may delete without slices.</summary>
    public int MembersTrimmedAtOnce => replica.Writes.MembersTrimmedAtOnce;

    /// <summary>The memory limit, or the ceiling without one; 0 for neither.</summary>
    public long MemoryLimitBytes => replica.Status.EffectiveLimitBytes;

    /// <summary>The time from which a new time to live counts.</summary>
    public long StartOf(long timeToLive, int unitMs) => replica.Data.Live.StartOf(timeToLive, unitMs);

    /// <summary>The milliseconds until a deadline that has not passed.</summary>
    public long RemainingMs(long deadlineMs) => replica.Data.Live.RemainingMs(deadlineMs);

    /// <summary>Whether this replica has all that the writer of a version had written until then.</summary>
    public bool HasAllBefore(VersionStamp version) => replica.Data.HasAllBefore(version);

    /// <summary>Whether the data is more than so many bytes above the limit that refuses writes.</summary>
    public bool ExceedsLimitBy(long bytes)
    {
        var writes = replica.Data.Writes;
        if (writes.DiskRefusal is null)
            return replica.Data.MemoryBytes > MemoryLimitBytes + bytes;
        return writes.Disk.Own.Refusal is not null || writes.Disk.DataBytes - bytes > writes.DiskLevelBytes;
    }

    /// <summary>Whether this group serves both keys, and no move can part them: they share a slot or pins.</summary>
    public bool StayTogether(int database, ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var groups = replica.Groups;
        if (!groups.IsRouting)
            return true;
        var (first, second) = (groups.Map.Pins.PlaceOf(database, one), groups.Map.Pins.PlaceOf(database, other));
        if (!IsHere(first) || !IsHere(second))
            return false;
        if (first.Pin != 0)
            return second.Pin != 0;
        return second.Pin == 0 && first.Slot == second.Slot;
    }

    /// <summary>Whether every key with a prefix is in the slot of another key, or pinned with it.</summary>
    public bool PrefixStaysWith(int database, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> key)
    {
        var groups = replica.Groups;
        if (!groups.IsRouting)
            return true;
        var named = groups.Map.Pins.RegionOf(database, prefix);
        var isPinned = groups.Map.Pins.NumberOf(database, key) != 0;
        if (isPinned || named.LastPin > 0)
            return isPinned && named.Unpinned.IsEmpty && named.Without(groups.Served).IsEmpty;
        var open = prefix.IndexOf((byte)'{');
        var hasHashTag = open >= 0 && prefix[open..].IndexOf((byte)'}') > 1;
        return hasHashTag && Slot.OfKey(prefix) == Slot.OfKey(key);
    }

    private bool IsHere(KeyPlace place)
    {
        var groups = replica.Groups;
        if (groups.Served.Contains(place))
            return true;
        return groups.Map.OwnerOf(place).Name == groups.Name && !groups.Map.Fenced.Contains(place);
    }
}
