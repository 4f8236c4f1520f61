using KvStore.Core.Log.Reading;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Persisting;

/// <summary>Works out what a replica had, from the intact records of its damaged folder. It keeps no entries.</summary>
/// <param name="reader">The reader that feeds it.</param>
/// <param name="folder">The replica id in the folder's identity.</param>
public sealed class FolderSurvey(SalvageReader reader, ReplicaId folder) : ItemReplay
{
    /// <summary>The least <see cref="MaxHeldBytes"/>: as much as the cold values that were read last.</summary>
    internal const int LeastHeldBytes = 16 << 20;

    private HeldPages _pages = new();
    private long _heldBytes;
    private long _items;
    private long _unclaimedItems;

    // The number of gaps so far, and of the items before the last one.
    private (int Count, long Items) _gaps;
    private VersionVector? _snapshotPosition;
    private int _gapsBeforePosition;

    // An empty registry in the log means that the next one replaces all before it.
    private bool _wasDropped;

    /// <summary>A return with more bytes counts as unreadable, so that its files are kept.</summary>
    public long MaxHeldBytes { get; init; } = long.MaxValue;

    /// <summary>The last identity that is readable.</summary>
    public ReplicaId ReplicaId { get; private set; } = folder;

    /// <summary>The readable registry, merged with those that it has learned from peers.</summary>
    public ReplicaRegistry Registry { get; private set; } = ReplicaRegistry.Empty;

    /// <summary>The highest commit number that the replica is known to have applied.</summary>
    public long LastCommit => Commits.Known;

    /// <summary>The number of readable entries and mutations.</summary>
    public long Writes { get; private set; }

    /// <summary>A position that covers all unreadable data; null if unknown, as it is for damage in the log.</summary>
    public VersionVector? Unreadable =>
        reader.IsLogWhole && _gapsBeforePosition == reader.Gaps ? _snapshotPosition : null;

    /// <summary>The number of items at the beginning whose contents the replica had given up.</summary>
    internal long VoidItems { get; private set; }

    /// <summary>The readable registry alone.</summary>
    internal ReplicaRegistry Stored { get; private set; } = ReplicaRegistry.Empty;

    internal HashSet<ReplicaId> EarlierIds { get; } = [];

    /// <summary>The origins that have readable data, and their numbers.</summary>
    internal Dictionary<IncarnationId, OriginProgress> Origins { get; } = [];

    internal VersionStamp Promised { get; private set; }

    internal Proposal? Tail { get; private set; }

    internal ulong ReservedClock { get; private set; }

    internal byte RequiredProtocol { get; private set; }

    /// <summary>The last state of each return. It has its pages if it is unfinished and all are readable.</summary>
    internal Dictionary<ReplicaId, HeldReturn> Returns { get; } = [];

    /// <summary>True if only a part of some held writes is readable.</summary>
    internal bool HasBrokenReturn => _pages.Count > 0
        || Returns.Values.Any(static held => held.Item.Phase != ReturnPhase.Done && held.Pages.Count < held.Item.Pages);

    private OriginProgress Commits => Origins.GetValueOrDefault(IncarnationId.OfCommits(Registry.Generation)) ?? new();

    /// <summary>The commit number that the readable records reach without a gap, after a peer's.</summary>
    public long CommitsAfter(long number) => Commits.Beyond.Aggregate(
        Math.Max(number, Commits.Applied),
        static (last, range) => range.First <= last + 1 ? Math.Max(last, range.Last) : last);

    /// <summary>Ends the survey. If the record of a rebuild is unreadable, the marker has the new identity.</summary>
    public void Complete()
    {
        var marked = reader.Owner.Replica;
        if (marked == ReplicaId.None || marked == ReplicaId || EarlierIds.Count > 0)
            return;
        Become(marked);
        // Any gap may hide that record, and with it the end of the contents that the rebuild gave up.
        if (!reader.IsLogWhole)
            VoidItems = reader.ReachesLastSync ? Math.Max(VoidItems, _gaps.Items) : _items;
    }

    /// <summary>Adds a peer's registry if it is of the same database; false otherwise.</summary>
    /// <param name="theirs">The registry.</param>
    /// <param name="name">This node's name.</param>
    public bool Learn(ReplicaRegistry theirs, string name)
    {
        ArgumentNullException.ThrowIfNull(theirs);
        if (Registry.Generation == 0 ? theirs.Find(ReplicaId) is null : Registry.Generation != theirs.Generation)
            return false;
        Registry = Registry.Merge(theirs);
        // The identity of a rebuilt replica is lost with its snapshot's last block. Its own writes still show it.
        if (_snapshotPosition is null && reader is { Gaps: > 0, IsLogWhole: true } && EarlierIds.Count == 0
            && Registry.Find(ReplicaId) is null or { Forgotten: true }
            && Registry.Current.Where(e => e.Name == name && Origins.ContainsKey(e.Incarnation)).ToList() is [var own])
            Become(own.ReplicaId);
        return true;
    }

    /// <summary>Adds a registry that this node has logged later, and which may be of another database.</summary>
    public void Follow(ReplicaRegistry later)
    {
        ArgumentNullException.ThrowIfNull(later);
        Registry = Registry.FollowedBy(later, _wasDropped && later.Generation != 0);
        _wasDropped = later.Generation == 0;
    }

    /// <inheritdoc/>
    public override void Apply(LogItem item)
    {
        if (reader.Gaps > _gaps.Count)
            _gaps = (reader.Gaps, _items);
        _items++;
        base.Apply(item);
    }

    internal override OriginProgress Of(IncarnationId origin) =>
        Origins.TryGetValue(origin, out var progress) ? progress : Origins[origin] = new();

    internal override void Take(ReplicaRegistry registry)
    {
        // The record that ended the other database may be unreadable.
        if (Registry.DivergesFrom(registry.Generation))
            Void();
        Follow(registry);
        Stored = Registry;
    }

    internal override void Take(LogItem item)
    {
        switch (item)
        {
            case IdentityItem identity:
                Become(identity.ReplicaId);
                if (identity.BeginsRebuild)
                    Void();
                break;
            case RebuildItem:
                Void();
                break;
            case RegistryItem or UsersItem or IndexesItem:
                base.Take(item);
                break;
            case PromiseItem promise when promise.Term > Promised:
                Promised = promise.Term;
                break;
            case TailItem tail:
                Tail = tail.Proposal;
                Promised = Tail.Term > Promised ? Tail.Term : Promised;
                Of(Tail.Entry.Origin).Announce(Tail.Entry.First - 1);
                break;
            case ClockReservationItem reservation:
                ReservedClock = Math.Max(ReservedClock, reservation.Clock);
                break;
            case ProtocolItem protocol:
                RequiredProtocol = Math.Max(RequiredProtocol, protocol.Required);
                break;
            case HeldWritesItem page:
                if (page.Index == 0)
                    (_pages, _heldBytes) = (new(), 0);
                if ((_heldBytes += page.Writes.Length) <= MaxHeldBytes)
                    _pages.AddLogged(page.Writes.ToArray(), storage: null);
                break;
            case ReturnItem state:
                NoteReturn(state);
                break;
            default:
                NoteData(item);
                break;
        }
    }

    private void NoteReturn(ReturnItem state)
    {
        var pages = _pages.Count == state.Pages ? _pages : Returns.GetValueOrDefault(state.Id)?.Pages ?? new();
        Returns[state.Id] = new(state, state.Phase == ReturnPhase.Done ? new() : pages);
        (_pages, _heldBytes) = (new(), 0);
    }

    private void NoteData(LogItem item)
    {
        switch (item)
        {
            case MutationsItem { Message: var message }:
                Writes += message.Count;
                Of(message.Origin).Announce(message.Last);
                if (Of(message.Origin).CanAdd(message.First, message.Last))
                    Of(message.Origin).Add(message.First, message.Last, clock: 0);
                break;
            case EntriesItem entries:
                Writes += entries.Count;
                for (var records = entries.Records.Span; !records.IsEmpty;)
                    Of(EntryRecord.Read(ref records, IncarnationId.None).Version.Incarnation);
                break;
            case CoveredItem covered:
                if (reader.IsInSnapshot)
                    (_snapshotPosition, _gapsBeforePosition) = (covered.Vector, reader.Gaps);
                // A snapshot during a rebuild has the discarded contents. They count only if the replica serves them.
                if (reader.IsInSnapshot && covered.Vector.All(static mark => mark.Value.Number == 0))
                    VoidItems = _unclaimedItems = _items;
                foreach (var (origin, mark) in covered.Vector.Where(static mark => mark.Value.Number > 0))
                {
                    Of(origin).Announce(mark.Number);
                    if (reader.Gaps == 0)
                        Of(origin).CoverUpTo(mark);
                }
                break;
            case ReadyItem when VoidItems == _unclaimedItems:
                VoidItems = 0;
                break;
            case BeyondItem beyond when _snapshotPosition is { } position:
                Of(beyond.Origin).Announce(beyond.Last);
                _snapshotPosition = VersionVector.Max(position, new([new(beyond.Origin, new(beyond.Last, Clock: 0))]));
                break;
            default:
                break;
        }
    }

    private void Become(ReplicaId id)
    {
        EarlierIds.Add(ReplicaId);
        ReplicaId = id;
    }

    private void Void()
    {
        (VoidItems, Writes, Tail) = (_items, 0, null);
        Origins.Clear();
    }
}
