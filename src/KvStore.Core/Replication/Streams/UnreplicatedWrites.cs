using KvStore.Core.Binary;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// The writes that only this replica has when it learns that the voters have forgotten it. They are set aside, and the
/// deletions are also repeated after the rebuild. Values are not, because a peer may have deleted their keys since and
/// collected the tombstones.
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
    /// <summary>About ten milliseconds of a replica that serves no client.</summary>
    private const int EntriesPerScan = 100_000;

    // For each origin of which the peers may lack writes, the clock up to which they have all.
    private Dictionary<IncarnationId, ulong>? _cutoffs;

    private ulong _cursor;
    private byte[] _name = [];

    public RepeatedDeletions Repeated { get; } = new(context, contents, writes);

    /// <summary>True from <see cref="Select"/> until the replica serves again.</summary>
    public bool AreSelected => _cutoffs is not null;

    /// <summary>True while <see cref="Scan"/> has more to do. The keyspace must not change meanwhile.</summary>
    public bool IsScanning => _cursor != 0;

    /// <summary>Whether the scan has found anything for a backup.</summary>
    public bool HasAny { get; private set; }

    /// <summary>True during a rebuild that the voters have caused, even if nothing is selected.</summary>
    public bool IsAfterVote { get; private set; }

    /// <summary>The version of the last FLUSHALL that was among them. It is never repeated.</summary>
    public VersionStamp Flush { get; private set; }

    /// <summary>This replica's own map may be from before there was a second group.</summary>
    public bool MayHaveMoved => context.MapEpoch > 0 || peers.All.Any(static peer => peer.MapEpoch > 0);

    /// <summary>Starts to find them. The replica must still have its version vector.</summary>
    public void Select()
    {
        _cutoffs = origins.Others.Keys.Append(context.Identity.Incarnation).Distinct()
            .Where(MayBeUnreplicated).ToDictionary(static origin => origin, CutoffOf);
        IsAfterVote = true;
        if (IsUnreplicated(contents.Keyspace.FlushVersion))
            Flush = contents.Keyspace.FlushVersion;
        if (_cutoffs.Count > 0)
            Scan();
    }

    /// <summary>Searches the next slice of the keyspace.</summary>
    public void Scan()
    {
        var visitor = this;
        _cursor = contents.Keyspace.Scan(_cursor, EntriesPerScan, Keyspace.Everything, ref visitor);
    }

    /// <summary>An earlier process began the rebuild. Its selection is lost, so every tombstone is set aside.</summary>
    public void Resume() => IsAfterVote = registrations.Registry.Entries
        .Where(entry => entry.Forgotten && entry.Name == ByteWriter.CutToShort(context.Identity.Name))
        .MaxBy(static entry => entry.Clock) is { IsForgottenByVote: true };

    /// <summary>
    /// Whether an entry is a deletion that must be set aside. A backdated one is not a client's: it is from an
    /// eviction, a move or a merge. Deadlines and chunks are saved with their values.
    /// </summary>
    public bool IncludesDeletion(ReadOnlySpan<byte> name, in EntryView entry) =>
        IsAfterVote
        && entry is { Kind: EntryKind.Deleted, ExpiresAtMs: 0 }
        && (_cutoffs is null || IsUnreplicated(entry.Version))
        && StorageKey.Parse(name) is { IsExpiry: false, IsFieldDeadline: false, Collection: not KeyType.Chunks };

    /// <summary>Whether a value of a backup must be set aside. Every one must unless they were selected.</summary>
    public bool Includes(ReadOnlySpan<byte> joined, VersionStamp version)
    {
        if (_cutoffs is null || IsUnreplicated(version))
            return true;
        var name = ExpiringField.Split(joined, out _);
        var parsed = StorageKey.Parse(name);
        // A chunked string has the version of its newest chunk, which hides those of the others.
        if (parsed.Collection == KeyType.Chunks && _cutoffs.Values.Any(cutoff => version.Clock > cutoff))
            return true;
        return IsUnreplicated(contents.Keyspace.RuleOf(name).Version)
            || (parsed.Collection == KeyType.Hash
                && contents.Keyspace.TryGet(parsed.As(KeyTypes.FieldDeadline).In(ref _name), out var deadline)
                && IsUnreplicated(deadline.Version));
    }

    /// <summary>The replica serves again.</summary>
    public void End()
    {
        IsAfterVote = false;
        Deselect();
    }

    /// <summary>Has everything set aside. The deletions that were found are still repeated.</summary>
    public void Deselect() => (_cutoffs, HasAny, _cursor) = (null, false, 0);

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        if (entry.IsLapsed || !IsUnreplicated(entry.Version))
            return;
        var isDeletion = IncludesDeletion(key, entry);
        // Deleting a field's deadline keeps the field.
        HasAny |= isDeletion || entry.Kind == EntryKind.Value || StorageKey.Parse(key).IsFieldDeadline;
        if (isDeletion)
            Repeated.Add(key, entry.Version);
    }

    private bool IsUnreplicated(VersionStamp version) =>
        _cutoffs!.TryGetValue(version.Incarnation, out var cutoff) && version.Clock > cutoff;

    // A silent peer may have been on this replica's side, and may never return.
    private bool MayBeUnreplicated(IncarnationId origin)
    {
        var holders = peers.All
            .Where(peer => peer.Complete && peers.IsHeard(peer) && registrations.Registry.IsCurrent(peer.Replica))
            .ToList();
        return !holders.Exists(peer => peer.Replica == origin)
            && (origins.HoldsBeyond(origin)
                || origins.AppliedOf(origin) > holders.Select(p => p.Vector[origin].Number).DefaultIfEmpty().Max());
    }

    private ulong CutoffOf(IncarnationId origin) => Math.Max(
        watermark.Clock,
        registrations.Registry.Entries.FirstOrDefault(entry => entry.Cutoff.Incarnation == origin)?.Cutoff.Clock ?? 0);
}
