using KvStore.Core.Memory;
using KvStore.Core.Undo;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// The writes of a round of consensus while its commands run. They change the keyspace, so that later commands see
/// them, and are undone before the turn ends. So nothing else ever sees a write that is not committed.
/// </summary>
internal sealed class Draft(ReplicaContext context, Contents contents)
{
    private readonly UndoLog _undo = new(contents.Keyspace);
    private PendingMutations _mutations = new(IncarnationId.None);
    private PendingMutations.Savepoint? _savepoint;
    private long _compactAtBytes;

    public bool IsOpen { get; private set; }

    /// <summary>True while the leader applies the committed entry of its own draft.</summary>
    public bool IsApplying { get; set; }

    /// <summary>The commit origin, which the versions name.</summary>
    public IncarnationId Origin { get; private set; }

    /// <summary>Whether memory was below the limit at the start. Before-images make it useless to ask later.</summary>
    public bool HasRoom { get; private set; }

    /// <summary>The size of the mutations so far.</summary>
    public int SizeBytes => _mutations.Length;

    /// <summary>Whether <see cref="RollBack"/> would undo anything.</summary>
    public bool HasUncommitted => _savepoint is { } savepoint && savepoint.Last != _mutations.Last;

    // Such a draft cannot be proposed, so its further mutations are not kept.
    private bool IsOverfull => SizeBytes > context.Settings.LongestAtomicBytes;

    public void Begin(IncarnationId origin, bool hasRoom)
    {
        if (origin != Origin)
            _mutations = new(origin);
        (IsOpen, Origin, HasRoom, _savepoint) = (true, origin, hasRoom, null);
        contents.Live.FoundExpired = new(BytesComparer.Instance);
        _undo.Begin();
    }

    public void Add(in EntryRecord record)
    {
        if (IsOverfull)
            return;
        _mutations.Add(record);
        if (_savepoint is not { } savepoint || SizeBytes <= _compactAtBytes)
            return;

        // Each change of a large string queues all of it. Doubling the threshold keeps the work linear.
        _mutations.DiscardOverwritten(savepoint, contents.Keyspace);
        _compactAtBytes = Math.Min(Math.Max(_compactAtBytes, 2L * SizeBytes), context.Settings.LongestAtomicBytes);
    }

    /// <summary>Begins a transaction within the draft.</summary>
    public void Save() => (_savepoint, _compactAtBytes) = (_mutations.End, context.Settings.LongestMessageBytes);

    /// <summary>Keeps the writes of that transaction.</summary>
    public void Release()
    {
        if (_savepoint is { } savepoint && SizeBytes > context.Settings.LongestMessageBytes / 2 && !IsOverfull)
            _mutations.DiscardOverwritten(savepoint, contents.Keyspace);
        _savepoint = null;
    }

    /// <summary>Undoes the writes of that transaction. It is rare, so all are undone and the rest are redone.</summary>
    public void RollBack()
    {
        _mutations.RollBack(_savepoint ?? throw new CorruptStateException("No open transaction can be rolled back."));
        _savepoint = null;
        _undo.RollBack(context.NowMs);
        _undo.Begin();
        var observer = contents.Keyspace.Observer;
        contents.Keyspace.Observer = null;
        for (var records = _mutations.Records.Span; !records.IsEmpty;)
            contents.Apply(EntryRecord.Read(ref records, Origin), out _, isDrafted: true);
        contents.Keyspace.Observer = observer;
    }

    /// <summary>Undoes all writes, and returns them as the entry that begins at a number; null for none.</summary>
    public Mutations? End(long first)
    {
        (IsOpen, contents.Live.FoundExpired) = (false, null);
        _undo.RollBack(context.NowMs);
        return _mutations.Take() is { } entry ? entry with { First = first } : null;
    }
}
