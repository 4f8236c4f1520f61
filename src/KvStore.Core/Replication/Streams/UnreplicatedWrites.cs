using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// The writes that only this replica has when it learns that the voters have forgotten it. Deletions are repeated after
/// the rebuild, with their old versions. Values are set aside, because a peer may have deleted their keys since and
/// collected the tombstones. A replica without a folder writes them again instead.
/// </summary>
internal sealed class UnreplicatedWrites(
    ReplicaContext context,
    Registrations registrations,
    Peers peers,
    Watermark watermark,
    Contents contents,
    Origins origins,
    ClientWrites writes) : IEntryVisitor
{
    // For each origin of which the peers may lack writes, the clock up to which they have all.
    private Dictionary<IncarnationId, (ulong Clock, bool IsExact)>? _cutoffs;

    // Copies of a part of the keyspace, which bounds them.
    private List<(byte[] Name, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, byte[] Value)> _kept = [];
    private byte[] _name = [];

    /// <summary>True from <see cref="Select"/> until the replica serves again.</summary>
    public bool AreSelected => _cutoffs is not null;

    /// <summary>Whether a live value is among them.</summary>
    public bool HasValues { get; private set; }

    /// <summary>Finds them. The replica must still have its version vector.</summary>
    public void Select()
    {
        _cutoffs = origins.Others.Keys.Append(context.Identity.Incarnation).Distinct()
            .Where(MayBeUnreplicated).ToDictionary(static origin => origin, CutoffOf);
        if (_cutoffs.Count == 0)
            return;
        var (visitor, cursor) = (this, 0UL);
        do
            cursor = contents.Keyspace.Scan(cursor, budget: 1_024, Keyspace.Everything, ref visitor);
        while (cursor != 0);
    }

    /// <summary>Whether a value of a backup must be set aside. Every one must unless they were selected.</summary>
    public bool Includes(ReadOnlySpan<byte> joined, VersionStamp version)
    {
        if (_cutoffs is null || IsUnreplicated(version))
            return true;
        var name = ExpiringField.Split(joined, out _);
        var parsed = StorageKey.Parse(name);
        // A chunked string has the version of its newest chunk, which hides those of the others.
        if (parsed.Collection == KeyType.Chunks && _cutoffs.Values.Any(cutoff => version.Clock > cutoff.Clock))
            return true;
        return IsUnreplicated(contents.Keyspace.RuleOf(name).Version)
            || (parsed.Collection == KeyType.Hash
                && contents.Keyspace.TryGet(parsed.As(KeyTypes.FieldDeadline).In(ref _name), out var deadline)
                && IsUnreplicated(deadline.Version));
    }

    /// <summary>Writes those that nothing newer has replaced. The replica must have loaded and be registered.</summary>
    public void Repeat()
    {
        // Judged first, because each write hides the versions of its key.
        foreach (var kept in _kept.FindAll(k => IsNeeded(k.Name, k.Version, k.Kind)).OrderBy(static k => k.Version))
        {
            if (contents.Owned.Contains(contents.Keyspace.Pins.PlaceOf(kept.Name)))
                writes.Repeat(kept.Name, new(kept.Version, kept.Kind, kept.ExpiresAtMs, kept.Value));
            else
                context.Counters.Lost++;
        }
        _kept = [];
        Deselect();
    }

    /// <summary>Has every value set aside. The writes are still repeated.</summary>
    public void Deselect() => (_cutoffs, HasValues) = (null, false);

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        if (entry.IsLapsed || !IsUnreplicated(entry.Version))
            return;
        // Deleting a field's deadline keeps the field.
        HasValues |= entry.Kind == EntryKind.Value || StorageKey.Parse(key).IsFieldDeadline;
        // A value that the peers did have must not be written again: it may have been deleted since.
        if (entry.Kind == EntryKind.Deleted
            || (!context.Settings.Durable && _cutoffs![entry.Version.Incarnation].IsExact))
            _kept.Add((key.ToArray(), entry.Version, entry.Kind, entry.ExpiresAtMs, entry.Value.ToArray()));
    }

    private bool IsUnreplicated(VersionStamp version) =>
        _cutoffs!.TryGetValue(version.Incarnation, out var cutoff) && version.Clock > cutoff.Clock;

    // A deletion merges by its version, and may take only the older members of a collection.
    private bool IsNeeded(byte[] name, VersionStamp version, EntryKind kind) => kind == EntryKind.Deleted
        ? contents.IsCollection(name) || (contents.Keyspace.TryGet(name, out var entry) && entry.Kind != kind)
        : contents.Keyspace.NewestVersion(name) < version;

    private bool MayBeUnreplicated(IncarnationId origin) =>
        !registrations.Registry.IsCurrent(origin)
        && (origins.HoldsBeyond(origin) || origins.AppliedOf(origin) > peers.All
            .Where(peer => peer.Complete && registrations.Registry.IsCurrent(peer.Replica))
            .Select(peer => peer.Vector[origin].Number).DefaultIfEmpty().Max());

    private (ulong Clock, bool IsExact) CutoffOf(IncarnationId origin) =>
        registrations.Registry.Entries.FirstOrDefault(entry => entry.Cutoff.Incarnation == origin) is { } forgotten
            ? (Math.Max(forgotten.Cutoff.Clock, watermark.Clock), true)
            : (watermark.Clock, false);
}
