using System.Runtime.CompilerServices;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>The deadlines of single fields of hashes; see <see cref="FieldExpirer"/>.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>False until the first deadline entry is stored. Until then no read looks for one.</summary>
    internal bool UsesFieldDeadlines { get; private set; }

    /// <summary>Whether a key, or the key of a member, has deadline entries or their tombstones.</summary>
    internal bool HasFieldDeadlines(ReadOnlySpan<byte> name) =>
        UsesFieldDeadlines && FieldExpirer.DeadlinesOf(MembersOfOwner(name).Key) != null;

    /// <summary>Whether a hash has fields that were renewed elsewhere, and are yet to be fetched again.</summary>
    internal bool HasMissingFields(ReadOnlySpan<byte> key) =>
        HasFieldDeadlines(key) && MembersOf(key).OfType(KeyType.Hash) is { Exists: true, Missing: > 0 };

    /// <summary>A field's own deadline, or 0, and the clock at which it was set.</summary>
    internal ExpiryBound ExpiryOfField(ReadOnlySpan<byte> field) =>
        HasFieldDeadlines(field) && Find(field, out var partition) is { Exists: true } place
            ? partition.Fields.ExpiryOf(place)
            : default;

    /// <summary>Expires the due fields of a key, or of the key of a member, and returns how many.</summary>
    internal int ExpireFields(ReadOnlySpan<byte> name, long nowMs)
    {
        var key = new EntryPlace { Key = MembersOfOwner(name).Key, Hash = _recent.Hash, Slot = _recent.Slot };
        return PartitionOf(key.Slot).Fields.ExpireDue(key, nowMs);
    }

    /// <summary>
    /// The oldest clock among the expired fields whose key has not expired; the highest clock if there are none. They
    /// still belong to the hash, because their renewal may be in flight.
    /// </summary>
    internal ulong OldestRenewableField(ReadOnlySpan<byte> key)
    {
        var oldest = ulong.MaxValue;
        if (!UsesFieldDeadlines || MembersOf(key).OfType(KeyType.Hash) is not { Exists: true, Lapsed: > 0 } hash)
            return oldest;
        var rule = MembersOf(key).Rule;
        for (var fields = new PlaceWalk(Find(key, out _), hash.Large, isOfTombstones: true); fields.MoveNext();)
        {
            var field = fields.Place.Header;
            var keyMs = rule.DeadlineOf(_codec.VersionOf(field), field.ExpiresAtMs);
            if (field.Kind >= EntryKind.Expired && (keyMs == 0 || keyMs > _nowMs))
                oldest = Math.Min(oldest, field.Clock);
        }
        return oldest;
    }

    // A deadline entry is stored unexpired, so that this replica's own time decides when its field expires.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private EntryView StoreWithDeadlines(
        Partition partition, scoped ref EntryPlace place, ReadOnlySpan<byte> key, scoped in EntryView entry)
    {
        UsesFieldDeadlines = true;
        var stored = StoreMember(partition, ref place, key, entry.IsLapsed ? FieldExpirer.Unexpired(entry) : entry);
        if (partition.MembersOf(place.Key).HasLapsed)
            partition.Fields.Review(Find(key, out _), _nowMs);
        return stored;
    }
}
