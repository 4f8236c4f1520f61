using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// Concurrent writes: the later one wins, and the journal keeps what was lost. A mutation says what it replaced where
/// it was stamped. What it replaces here beyond that, its author had not seen. And what loses to a write of this
/// process, this process had not seen when it replaced something older. What loses to the write of a third is judged
/// there. A lost expiry entry or consumer's time is no lost value, and is not recorded.
/// </summary>
internal sealed class ConflictDetector(ReplicaContext context, Keyspace keyspace, DisplacedEntry displaced)
{
    private readonly OwnWrites _ownWrites = new();

    /// <summary>The last conflicts that came to light here.</summary>
    public ConflictJournal Journal { get; } = new(context.Settings.ConflictsKept);

    /// <summary>Remembers what a write of this process replaced.</summary>
    public void Remember(ReadOnlySpan<byte> key, VersionStamp version, VersionStamp replaced) =>
        _ownWrites.Add(KeyHash(key), version, replaced);

    /// <summary>A mutation has taken the place of what was here.</summary>
    public void NoteApplied(in EntryRecord record, VersionStamp previous)
    {
        context.Counters.Applied++;
        CheckWinner(record, previous);
    }

    /// <summary>As <see cref="NoteApplied"/>, for a member of a run, which is not counted as a mutation.</summary>
    public void CheckWinner(in EntryRecord record, VersionStamp previous)
    {
        if (keyspace.LastKeyHasSeveralSets)
            NoteTypeConflict(record, isPossible: false);
        if (record.Replaced == record.Version && record.Kind == RecordKind.Value)
            NoteRestored(record);
        // A process has seen all of its own writes.
        if (previous <= record.Replaced || previous.Incarnation == record.Version.Incarnation || IsTime(record.Key))
            return;
        context.Counters.Conflicts++;
        AddOverwrite(record, previous, isPossible: false);
    }

    /// <summary>
    /// A return has restored a key or field, which may have been deleted before its deadline. The first mutation says
    /// so by naming its own version as the one that it replaced.
    /// </summary>
    public void NoteRestored(in EntryRecord record)
    {
        context.Counters.PossibleConflicts++;
        var values = (ConflictValue.Of(record.Entry), new ConflictValue(Start: null, Length: 0, IsDeletion: true));
        Journal.Add(record.Key, record.Version, VersionStamp.None, context.NowMs, isPossible: true, values);
    }

    /// <summary>A mutation has lost to what is here.</summary>
    public void NoteSuperseded(in EntryRecord record, VersionStamp winner)
    {
        context.Counters.Superseded++;
        CheckLoser(record, winner);
    }

    /// <summary>As <see cref="NoteSuperseded"/>, for a member of a run.</summary>
    public void CheckLoser(in EntryRecord record, VersionStamp winner)
    {
        // A loser that the own write's predecessor had replaced already is only late.
        if (winner.Incarnation != context.Identity.Incarnation
            || winner <= record.Version
            || IsTime(record.Key)
            || record.Version.Incarnation == context.Identity.Incarnation)
            return;
        var runPrefix = record.Key[..^StorageKey.Parse(record.Key).Member.Length];
        var isRemembered = _ownWrites.TryGetReplaced(KeyHash(record.Key), winner, out var replaced)
            || _ownWrites.TryGetReplaced(KeyHash(runPrefix), winner, out replaced);
        if (!isRemembered || replaced >= record.Version)
            return;
        context.Counters.Conflicts++;
        var kept = keyspace.TryGet(record.Key, out var entry) && entry.Version == winner
            ? ConflictValue.Of(entry)
            : default;
        var lost = record.Kind == RecordKind.Patch ? default : ConflictValue.Of(record.Entry);
        Journal.Add(record.Key, winner, record.Version, context.NowMs, isPossible: false, (kept, lost));
    }

    /// <summary>An entry that came without what it replaced has taken the place of a write of this process.</summary>
    public void NoteOverwritten(in EntryRecord record, VersionStamp previous)
    {
        // A sync session may bring the members of a new collection before the deletions of the old one.
        if (context.Stage.IsServing)
            NoteTypeConflict(record, isPossible: true);
        if (!context.Stage.IsServing
            || previous.Incarnation != context.Identity.Incarnation
            || IsTime(record.Key))
            return;
        context.Counters.PossibleConflicts++;
        AddOverwrite(record, previous, isPossible: true);
    }

    // The loser is not the displaced entry if the write has removed the members of a collection.
    private void AddOverwrite(in EntryRecord record, VersionStamp previous, bool isPossible)
    {
        var kept = ConflictValue.Of(record.Entry);
        var lost = displaced.Version == previous ? ConflictValue.Of(displaced) : default;
        Journal.Add(record.Key, record.Version, previous, context.NowMs, isPossible, (kept, lost));
    }

    // The members of the losing type stay hidden until the key is deleted. The journal names the key.
    private void NoteTypeConflict(in EntryRecord record, bool isPossible)
    {
        if (record.Kind != RecordKind.Value
            || !StorageKey.NamesMember(record.Key)
            || keyspace.TypeConflictOf(record.Key) is not var (winner, loser))
            return;
        // One writer changes a key's type only when the key is gone. Its deletion is late, or this clock is behind.
        if (winner.Incarnation == loser.Incarnation)
            return;
        if (isPossible)
            context.Counters.PossibleConflicts++;
        else
            context.Counters.Conflicts++;
        Journal.Add(StorageKey.Parse(record.Key).Owner.ToArray(), winner, loser, context.NowMs, isPossible);
    }

    private static bool IsTime(ReadOnlySpan<byte> name) =>
        StorageKey.Parse(name).Collection is KeyTypes.Expiry or KeyTypes.FieldDeadline
        || StreamParts.NamesConsumer(name);

    private ulong KeyHash(ReadOnlySpan<byte> key) => ByteHash.Of(key, context.HashSeed);
}
