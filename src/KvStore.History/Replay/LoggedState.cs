using KvStore.Core;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Persisting;

namespace KvStore.History.Replay;

/// <summary>The state of a replica apart from its keys, as far as its snapshot and log have been read.</summary>
internal sealed class LoggedState : ItemReplay
{
    /// <summary>A flush's drop of the indexes is logged first, and reaches a peer in a message of its own.</summary>
    private const long DropLeadMs = 250;

    private readonly Dictionary<IncarnationId, OriginProgress> _origins = [];
    private long _markerMs;
    private bool _wasDropped;
    private bool _isTruncating;

    /// <summary>The time of a flush that is left out, along with its drop of the indexes.</summary>
    public long? UndoneFlushMs { get; init; }

    /// <summary>False while the replica was loading.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>False during a gap or a sync session, which brings a transaction entry by entry.</summary>
    public bool HasOnlyWholeTransactions => IsLoaded && !_isTruncating && _origins.Values.All(
        origin => origin.IsClosed || (!origin.HasGap && origin.SeenBeyond <= CollectedClock));

    /// <summary>Tombstones up to this clock may have been collected.</summary>
    public ulong CollectedClock { get; private set; }

    /// <summary>When the snapshot's last entries were read; 0 if it does not say.</summary>
    public long SnapshotEndMs { get; private set; }

    public ReplicaRegistry Registry { get; private set; } = ReplicaRegistry.Empty;

    public SlotMap Map { get; private set; } = SlotMap.Initial;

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

    internal override OriginProgress Of(IncarnationId origin) =>
        _origins.TryGetValue(origin, out var progress) ? progress : _origins[origin] = new();

    internal override void Take(ReplicaRegistry registry) =>
        (Registry, _wasDropped) = (Registry.FollowedBy(registry, _wasDropped), registry.Generation == 0);

    internal override void Take(LogItem item)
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
                // What was deleted stays deleted until the contents are discarded.
                (IsLoaded, CollectedClock) = (false, item is RebuildItem ? 0 : CollectedClock);
                _origins.Clear();
                _isTruncating = false;
                break;
            case TruncationItem step:
                _isTruncating = !step.IsLast;
                if (step.IsLast)
                    Of(step.Origin).Truncate(step);
                break;
            case SlotMapItem map:
                Map = map.Map;
                break;
            case IndexesItem indexes when _markerMs + DropLeadMs >= UndoneFlushMs
                && Definitions.HasIndexes && !indexes.ApplyTo(Definitions).HasIndexes:
                break;
            case MutationsItem { Message: var message }:
                var clock = 0UL;
                for (var rest = message.Records.Span; !rest.IsEmpty;)
                    clock = Math.Max(clock, Possible(EntryRecord.Read(ref rest, message.Origin).WrittenClock));
                Of(message.Origin).Add(message.First, message.Last, clock);
                break;
            case EntriesItem entries:
                for (var rest = entries.Records.Span; !rest.IsEmpty;)
                {
                    // A backdated tombstone has the version of another origin's write.
                    var record = EntryRecord.Read(ref rest, IncarnationId.None);
                    if (Possible(record.WrittenClock) == record.Version.Clock)
                        Of(record.Version.Incarnation).Saw(record.Version.Clock);
                }
                break;
            case FlushVersionItem { Version: var version }:
                Of(version.Incarnation).Saw(version.Clock);
                break;
            case CollectedItem collected:
                CollectedClock = Math.Max(CollectedClock, collected.Clock);
                base.Take(new CoveredItem(collected.Vector));
                break;
            default:
                base.Take(item);
                break;
        }
    }

    private ulong Possible(ulong clock) => IsPossible(clock) ? clock : 0;
}
