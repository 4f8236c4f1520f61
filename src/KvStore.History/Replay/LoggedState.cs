using KvStore.Core;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;

namespace KvStore.History.Replay;

/// <summary>The state of a replica apart from its keys, as far as its snapshot and log have been read.</summary>
internal sealed class LoggedState
{
    /// <summary>A flush's drop of the indexes is logged first, and reaches a peer in a message of its own.</summary>
    private const long DropLeadMs = 250;

    private readonly Dictionary<IncarnationId, OriginProgress> _origins = [];
    private long _markerMs;

    /// <summary>The time of a flush that is left out, along with its drop of the indexes.</summary>
    public long? UndoneFlushMs { get; init; }

    /// <summary>False while the replica was loading.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>False during a gap or a sync session, which brings a transaction entry by entry.</summary>
    public bool HasOnlyWholeTransactions => IsLoaded && _origins.Values.All(
        origin => origin.IsClosed || (!origin.HasGap && origin.SeenBeyond <= CollectedClock));

    /// <summary>Tombstones up to this clock may have been collected.</summary>
    public ulong CollectedClock { get; private set; }

    /// <summary>When the snapshot's last entries were read; 0 if it does not say.</summary>
    public long SnapshotEndMs { get; private set; }

    public ReplicaRegistry Registry { get; private set; } = ReplicaRegistry.Empty;

    public SlotMap Map { get; private set; } = SlotMap.Initial;

    public DefinitionSet Definitions { get; private set; } = DefinitionSet.Empty;

    public VersionVector Applied => new(_origins.Select(static o => KeyValuePair.Create(o.Key, o.Value.Mark)).ToList());

    /// <summary>The group that the map names for this replica's data; null if there is none.</summary>
    public string? Group => Registry.Generation == 0 ? null
        : Registry.Generation == Map.Lineage ? Map.Founder
        : Map.Groups.FirstOrDefault(group => group.Generation == Registry.Generation)?.Name;

    public void ApplyFromSnapshot(LogItem item)
    {
        if (item is TimeItem time)
            SnapshotEndMs = Math.Max(SnapshotEndMs, time.UnixMs);
        Apply(item);
    }

    public void Apply(LogItem item)
    {
        switch (item)
        {
            case TimeItem time:
                _markerMs = time.UnixMs;
                break;
            case ReadyItem:
                IsLoaded = true;
                break;
            case RebuildItem or IdentityItem { BeginsRebuild: true }:
                (IsLoaded, CollectedClock) = (false, 0);
                _origins.Clear();
                break;
            case RegistryItem registry:
                Registry = ReplicaRegistry.Decode(registry.State.ToArray());
                break;
            case SlotMapItem map:
                Map = map.Map;
                break;
            case UsersItem users:
                Definitions = new UsersItem(users.State.ToArray()).ApplyTo(Definitions);
                break;
            case IndexesItem indexes:
                var after = indexes.ApplyTo(Definitions);
                Definitions = IsUndoneDrop(after) ? Definitions : after;
                break;
            default:
                ApplyProgress(item);
                break;
        }
    }

    private bool IsUndoneDrop(DefinitionSet after) =>
        Definitions.HasIndexes && !after.HasIndexes && _markerMs + DropLeadMs >= UndoneFlushMs;

    private void ApplyProgress(LogItem item)
    {
        switch (item)
        {
            case MutationsItem { Message: var message }:
                var clock = 0UL;
                for (var rest = message.Records.Span; !rest.IsEmpty;)
                    clock = Math.Max(clock, EntryRecord.Read(ref rest, message.Origin).WrittenClock);
                Of(message.Origin).Add(message.First, message.Last, clock);
                break;
            case EntriesItem entries:
                for (var rest = entries.Records.Span; !rest.IsEmpty;)
                {
                    // A backdated tombstone has the version of another origin's write.
                    var record = EntryRecord.Read(ref rest, IncarnationId.None);
                    if (record.WrittenClock == record.Version.Clock)
                        Of(record.Version.Incarnation).Saw(record.Version.Clock);
                }
                break;
            case FlushVersionItem { Version: var version }:
                Of(version.Incarnation).Saw(version.Clock);
                break;
            case BeyondItem beyond:
                Of(beyond.Origin).Add(beyond.First, beyond.Last, beyond.Clock);
                break;
            case CoveredItem covered:
                Cover(covered.Vector);
                break;
            case CollectedItem collected:
                CollectedClock = Math.Max(CollectedClock, collected.Clock);
                Cover(collected.Vector);
                break;
        }
    }

    private void Cover(VersionVector vector)
    {
        foreach (var (origin, mark) in vector)
            Of(origin).CoverUpTo(mark);
    }

    private OriginProgress Of(IncarnationId origin) =>
        _origins.TryGetValue(origin, out var progress) ? progress : _origins[origin] = new();
}
