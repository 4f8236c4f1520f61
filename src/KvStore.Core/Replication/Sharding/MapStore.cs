using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// This replica's slot map and its vote on the next one. A map takes effect at once. Peers learn its epoch from the
/// status only once it is on disk, so an acknowledged fence outlives a crash.
/// </summary>
internal sealed class MapStore(ReplicaContext context, Contents contents)
{
    /// <summary>Stored in place of the vote's epoch, which the map implies, while votes may be lost.</summary>
    private const long LostVotesMark = long.MaxValue;

    private readonly SyncedValue<long> _changes = context.Durability.Track(0L);
    private bool _wasNextUndecided;

    public SlotMap Map => context.Map;

    public MapVote Vote { get; private set; } = MapVote.None;

    /// <summary>True from accepted damage until the next epoch is one that it cannot have voted in.</summary>
    public bool HasLostVotes { get; private set; }

    /// <summary>The keys of this replica's group.</summary>
    public KeyRegion Owned { get; private set; } = Show(contents, SlotMap.Initial, context.Settings.Group.Name);

    public Action? Changed { get; set; }

    /// <summary>True if the map and the vote are on disk.</summary>
    public bool IsDurable => _changes.Synced == _changes.Written;

    /// <summary>What a snapshot must contain; null if there is nothing.</summary>
    public SlotMapItem? Item => IsInitial ? null : Stored;

    private bool IsInitial => Map.Epoch == 0 && Vote.Epoch == 0 && !HasLostVotes;

    private SlotMapItem Stored => new(Map, HasLostVotes ? Vote with { Epoch = LostVotesMark } : Vote);

    /// <summary>
    /// Whether a proposed map is the first one of another database. Its proposal does not show that, since no database
    /// has a lineage before its first map.
    /// </summary>
    public bool IsForeign(SlotMap? proposed, ReplicaRegistry registry) =>
        proposed is not null && Map.Lineage == 0 && proposed.Lineage != registry.Generation;

    public void Adopt(SlotMap map)
    {
        CorruptStateException.ThrowUnless(
            map.Lineage != Map.Lineage || map.Epoch > Map.Epoch, "The slot map would return to an earlier epoch.");
        HasLostVotes &= !_wasNextUndecided || map.Lineage != Map.Lineage;
        _wasNextUndecided = false;
        Use(map, Vote.Epoch > map.Epoch && map.Lineage == Map.Lineage ? Vote : MapVote.None);
        Persist();
        Changed?.Invoke();
    }

    public void Cast(MapVote vote)
    {
        CorruptStateException.ThrowUnless(vote.Epoch == Map.Epoch + 1, "A vote is not for the next slot map.");
        CorruptStateException.ThrowUnless(
            vote.Epoch != Vote.Epoch || vote.Promised >= Vote.Promised, "A vote on the slot map breaks a promise.");
        Vote = vote;
        Persist();
    }

    /// <summary>The log may lack maps and votes that this replica had.</summary>
    public void LoseVotes()
    {
        (HasLostVotes, _wasNextUndecided) = (true, false);
        Persist();
    }

    /// <summary>
    /// This process has found the next epoch undecided. So no earlier process had its map, or voted on a later one.
    /// </summary>
    public void NoteNextUndecided() => _wasNextUndecided = true;

    public void Restore(SlotMapItem item)
    {
        HasLostVotes = item.Vote.Epoch == LostVotesMark;
        Use(item.Map, HasLostVotes ? item.Vote with { Epoch = item.Map.Epoch + 1 } : item.Vote);
        // Recovery may have read it from the page cache. Every start writes to the log, so a sync follows.
        _changes.Written++;
        Changed?.Invoke();
    }

    private static KeyRegion Show(Contents contents, SlotMap map, string group)
    {
        (contents.Keyspace.Pins, contents.Owned) = (map.Pins, map[group].Owned);
        return contents.Owned;
    }

    private void Use(SlotMap map, MapVote vote)
    {
        // A move carries no tombstones.
        if (map.Clock < HybridClock.Limit)
            contents.Keyspace.Collected.RaiseHorizon(RangesGainedBy(map), map.Clock);
        (context.Map, Vote) = (map, vote);
        context.StoredMapEpoch.Written = map.Epoch;
        Owned = Show(contents, map, context.Settings.Group.Name);
        if (contents.IsPossible(map.Clock))
            context.Clock.Observe(map.Clock);
    }

    // The first map that a process sees does not say which ranges have moved.
    private RangeSet RangesGainedBy(SlotMap map) => map.Lineage == Map.Lineage
        ? map[context.Settings.Group.Name].Owned.Without(map.Pins.Translate(Owned, Map.Pins)).Ranges
        : RangeSet.All;

    private void Persist()
    {
        _changes.Written++;
        context.Outbox.Persist(Stored);
    }
}
