using System.Runtime.CompilerServices;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Remembers the deadline that each renewal replaced, until every majority has the renewal. If the voters forget this
/// replica, that deadline tells a key that expired there from one that was deleted. A note names both versions, so
/// losing notes makes a deadline unknown, and never passes a later one off for it.
/// </summary>
internal sealed class RenewalHistory(ReplicaContext context, Keyspace keyspace, LiveKeys live)
{
    /// <summary>
    /// More than are renewed between two statuses, where a partition leaves its cutoff. Beyond these, only the first
    /// renewal of each deadline is noted.
    /// </summary>
    public const int MaxConsecutiveNotes = 128 * 1024;

    /// <summary>24 MiB. Further renewals are not noted.</summary>
    public const int MaxNotes = 512 * 1024;

    /// <summary>Also how many notes are dropped before the log is told, so that light traffic logs nothing.</summary>
    private const int NotesPerItem = 1024;

    private readonly Queue<RenewalNote> _notes = new();
    private readonly Dictionary<IncarnationId, OriginMark> _replicated = [];

    // The names that were noted beyond the consecutive notes.
    private HashSet<ulong>? _noted;
    private int _unloggedDrops;
    private long _sinceSnapshot;
    private byte[] _name = [];

    public IReadOnlyCollection<RenewalNote> Notes => _notes;

    private bool IsNeeded => context.Stage.IsComplete && context.Registry.Entries.Count > 1;

    public static ulong HashOf(ReadOnlySpan<byte> name) => ContentHash.OfValue(name);

    /// <summary>Precedes this replica's write of a key's or field's deadline entry, outside a rewrite.</summary>
    public void Note(ReadOnlySpan<byte> name, VersionStamp version)
    {
        if (Describe(name, version) is { } note)
            Add(note);
    }

    /// <summary>Precedes any mutation from a peer or the log.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Note(in EntryRecord record)
    {
        if (StorageKey.MayNameDeadline(record.Key))
            NoteReceived(record);
    }

    /// <summary>Encloses a renewal that writes the values of a key, or one field, again.</summary>
    public IDisposable? NoteRewrite(ReadOnlySpan<byte> name, VersionStamp version)
    {
        var parsed = StorageKey.Parse(name);
        var deadline = parsed.IsMember ? parsed.As(KeyTypes.FieldDeadline) : parsed.Expiry;
        if (Describe(deadline.ToArray(), version) is not { } note)
            return null;
        var rewrite = new Rewrite(this, keyspace, note, name.ToArray());
        if (parsed.IsMember || live.TypeOfCollection(name) == KeyType.None)
        {
            rewrite.Add(name.ToArray());
            return rewrite;
        }
        rewrite.Type = live.TypeOfCollection(name);
        live.VisitMembers(name, ref rewrite);
        live.ChunksOfBase(name).ForEach(chunk => rewrite.Add(chunk.Name));
        return rewrite;
    }

    /// <summary>Drops the oldest notes, given the clock up to which every majority has an origin's writes.</summary>
    public void DropReplicated(Func<IncarnationId, ulong> clockOf)
    {
        while (_notes.TryPeek(out var oldest) && clockOf(oldest.Version.Incarnation) is var clock
            && clock >= oldest.Version.Clock)
        {
            _replicated[oldest.Version.Incarnation] = new(0, Math.Min(clock, context.Clock.Last));
            _notes.Dequeue();
            (_noted, _unloggedDrops) = (null, _unloggedDrops + 1 + DropCovered());
        }
        if (_unloggedDrops < NotesPerItem)
            return;
        context.Outbox.Persist(new RenewalsItem(new(_replicated), []));
        _replicated.Clear();
        _unloggedDrops = 0;
        if (_notes.Capacity > MaxConsecutiveNotes && _notes.Count < MaxConsecutiveNotes)
            _notes.TrimExcess(MaxConsecutiveNotes);
    }

    /// <summary>Returns the items that a snapshot needs.</summary>
    public List<LogItem> BeginSnapshot()
    {
        _sinceSnapshot = 0;
        return ItemsOf(_notes);
    }

    /// <summary>Logs the notes since then: the snapshot may have their renewals, and not what those replaced.</summary>
    public void CompleteSnapshot() => Log(_notes.Skip((int)Math.Max(0, _notes.Count - _sinceSnapshot)));

    public void Restore(RenewalsItem item)
    {
        foreach (var (origin, mark) in item.Replicated)
            _replicated[origin] = mark;
        if (DropCovered() > 0)
            _noted = null;
        foreach (var note in item.Notes.Take(MaxNotes - _notes.Count))
            _notes.Enqueue(note);
    }

    // After a gap in a stream, the author has replaced a deadline that this replica has not seen. The end of a rewrite
    // always looks like that, because only the notes of its author tell which values are copies.
    private void NoteReceived(in EntryRecord record)
    {
        if (record.Kind < RecordKind.Flush && Describe(record.Key, record.Version) is { } note
            && (record.Replaced <= note.Replaced || record.Replaced <= keyspace.Flushes.Of(record.Key)
                || record.Replaced.Incarnation == Watermark.CollectedOrigin))
            Add(note);
    }

    private RenewalNote? Describe(ReadOnlySpan<byte> name, VersionStamp version)
    {
        if (!IsNeeded || version.Incarnation == IncarnationId.OfCommits(context.Registry.Generation))
            return null;
        var parsed = StorageKey.Parse(name);
        var replaced = parsed.IsExpiry ? keyspace.DeadlineOfKey(parsed.Owner.In(ref _name), version.UnixMs)
            : parsed.IsFieldDeadline ? DeadlineOfField(parsed.As(KeyType.Hash).In(ref _name), name)
            : null;
        return replaced is var (ms, setBy) && setBy < version ? new(HashOf(name), version, setBy, ms) : null;
    }

    private (long Ms, VersionStamp SetBy)? DeadlineOfField(ReadOnlySpan<byte> field, ReadOnlySpan<byte> deadline)
    {
        if (!keyspace.TryGet(field, out var value) || value.Kind == EntryKind.Deleted)
            return null;
        return keyspace.TryGet(deadline, out var entry) && entry.Version > value.Version
            ? (entry.Kind == EntryKind.Deleted ? 0 : entry.ExpiresAtMs, entry.Version)
            : (0, value.Version);
    }

    private void Add(in RenewalNote note)
    {
        if (_notes.Count >= MaxNotes || (_notes.Count >= MaxConsecutiveNotes && !(_noted ??= []).Add(note.NameHash)))
            return;
        _notes.Enqueue(note);
        _sinceSnapshot++;
    }

    // All or none, or a return would bring back a part of the key.
    private void AddAndLog(List<RenewalNote> notes)
    {
        if (_notes.Count + notes.Count > MaxNotes)
            return;
        notes.ForEach(_notes.Enqueue);
        _sinceSnapshot += notes.Count;
        Log(notes);
    }

    private int DropCovered()
    {
        var before = _notes.Count;
        while (_notes.TryPeek(out var oldest)
            && oldest.Version.Clock <= _replicated.GetValueOrDefault(oldest.Version.Incarnation).Clock)
            _notes.Dequeue();
        return before - _notes.Count;
    }

    private void Log(IEnumerable<RenewalNote> notes) => ItemsOf(notes).ForEach(item => context.Outbox.Persist(item));

    private List<LogItem> ItemsOf(IEnumerable<RenewalNote> notes) => context.Settings.Durable
        ? [.. notes.Chunk(NotesPerItem).Select(static page => new RenewalsItem(VersionVector.Empty, page))]
        : [];

    private sealed class Rewrite(RenewalHistory history, Keyspace keyspace, RenewalNote deadline, byte[] owner)
        : IEntryVisitor, IDisposable
    {
        private readonly List<(byte[] Name, VersionStamp Version)> _values = [];

        public KeyType Type { get; set; }

        public void Add(byte[] name) => _values.Add((name, keyspace.NewestVersion(name)));

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            var parsed = StorageKey.Parse(owner);
            _values.Add((new StorageKey(parsed.Database, parsed.Key, Type, key).ToArray(), entry.Version));
        }

        public void Dispose() => history.AddAndLog(
        [
            deadline,
            .. _values.Select(v => new RenewalNote(HashOf(v.Name), keyspace.NewestVersion(v.Name), v.Version, 0)),
        ]);
    }
}
