using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.AntiEntropy;

// A lost leader's writes beyond its boundary have overwritten their keys, so only a peer can undo them, as pg_rewind
// does with blocks. A sync session finds those keys, since their slots differ. It then runs under three further rules:
//
// * An entry of the donor replaces a dropped one, whatever their versions.
// * A dropped entry for which the donor has nothing is removed, once the donor has listed its slot.
// * An absent entry is taken even if it is older than the collected tombstones, since a dropped write may have covered
//   it. The donor has all those deletions, so none of its values is a deleted one.
//
// So a key keeps its dropped value until the right one is here. A removal may uncover further differences, and sessions
// repeat until one removes nothing. Each step is logged, and a restart goes on from there. Writes at level one stay
// (LocalWrites).

/// <summary>Drops the writes of <see cref="ReplicaStage.Truncation"/>, and takes their keys from a peer.</summary>
internal sealed class Truncation(ReplicaContext context, Peers peers, Contents contents, MutationStream stream)
{
    /// <summary>Keeps a log item small, however many entries a partition loses.</summary>
    private const int MaxNamesPerItem = 1024;

    private const int EntriesPerStep = 1024;

    private bool _hasRemoved;

    // The last origin whose changes of indexes were revoked.
    private IncarnationId _revokedOf;

    // What this replica had when it met its first donor. Later mutations apply over the dropped ones.
    private VersionVector? _held;

    public bool IsRunning => context.Stage.Truncation is not null;

    private Keyspace Keyspace => contents.Keyspace;

    private Origins Origins => stream.Origins;

    // Once the boundary is lifted, a donor may have those writes too. What was removed must still come back.
    private TruncationItem? Dropped =>
        context.Stage.Truncation is { } running && Origins.Boundaries.IsRecorded(running.Origin) ? running : null;

    public bool Drops(in EntryView entry) => Dropped?.Drops(entry.Version.Incarnation, entry.WrittenClock) == true;

    /// <summary>
    /// Whether a donor lacks a write that a dropped one may have replaced here, and can still get it from another peer.
    /// </summary>
    public bool IsBehind(VersionVector donor, VersionVector collected)
    {
        if (!IsRunning)
            return false;
        foreach (var (origin, held) in _held ??= Origins.Vector())
        {
            var available = peers.All.Where(peers.IsLive).Select(peer => peer.Vector[origin].Number).DefaultIfEmpty();
            var needed = Math.Min(Math.Min(held.Number, Origins.Boundaries.LimitOf(origin)), available.Max());
            if (donor[origin].Number < needed && collected[origin].Number < needed)
                return true;
        }
        return false;
    }

    /// <summary>A donor has answered, and can replace what a dropped flush or change of indexes has removed.</summary>
    public void OnAnswered(IncarnationId donor)
    {
        if (Dropped is not { } dropped)
            return;
        if (_revokedOf != dropped.Origin)
            stream.Definitions.RevokeIndexChanges(dropped.End.Clock, donor);
        _revokedOf = dropped.Origin;
        if (DropsFlush(dropped))
            Log(dropped);
    }

    /// <summary>Removes the dropped entries that would win over a donor's.</summary>
    public void MakeWayFor(ReadOnlySpan<byte> records)
    {
        if (!IsRunning)
            return;
        var names = new List<byte[]>();
        foreach (var record in new SingleRecords(records, IncarnationId.None))
        {
            AddIfDropped(record.Key, names);
            // A key's own entry covers its older members.
            if (StorageKey.NamesMember(record.Key))
                AddIfDropped(StorageKey.Parse(record.Key).Owner.ToArray(), names);
        }
        Remove(names);
    }

    /// <summary>Removes the dropped entries that are left in some slots, whose entries the donor has listed.</summary>
    public void Sweep(int partition, SlotSet slots)
    {
        if (!IsRunning)
            return;
        var (found, cursor) = (new DroppedNames(this), 0UL);
        do
            cursor = Keyspace.ScanSlots(partition, slots, cursor, EntriesPerStep, ref found);
        while (cursor != 0);
        Remove(found.Names);
    }

    /// <summary>Ends the truncation if a complete session has found nothing more to remove.</summary>
    public void OnCompleted(SyncSession session)
    {
        var isLast = !_hasRemoved && !session.IsPartial;
        _hasRemoved = false;
        if (!isLast || context.Stage.Truncation is not { } running)
            return;
        foreach (var (origin, _) in Origins.Vector())
            Reapply(origin, after: session.Vector![origin].Number, running);
        Log(running with { IsLast = true });
    }

    /// <summary>Carries out a step, now or from the log.</summary>
    public void Apply(TruncationItem step)
    {
        if (DropsFlush(step))
            Keyspace.ForgetFlushes(version => step.Drops(version.Incarnation, version.Clock));
        foreach (var name in step.Names)
        {
            if (Keyspace.TryGet(name, out var entry) && step.Drops(entry.Version.Incarnation, entry.WrittenClock))
                Keyspace.Remove(name);
        }
        // Its claims may cover what was removed.
        contents.IsSnapshotVoid = true;
        stream.KeptTransfers.OnDropped();
        if (!context.Stage.IsComplete)
            return;
        if (step.IsLast)
        {
            End(step);
            return;
        }
        context.Stage.BeginTruncation(step with { Names = [] });
        context.Stage.IsPartlyTruncated = true;
    }

    private void End(TruncationItem step)
    {
        Origins.Of(step.Origin).Truncate(step);
        _held = null;
        context.Durability.Forget();
        context.Stage.EndTruncation();
        Keyspace.Changes.Report(ChangeKind.Damaged);
    }

    // The donor cannot bring back what it lacks, although a dropped write may have replaced that here.
    private void Reapply(IncarnationId origin, long after, TruncationItem running)
    {
        // The backlog may still have what an earlier truncation has dropped.
        var applied = Origins.AppliedOf(origin);
        foreach (var message in stream.Backlog.From(origin, after + 1).TakeWhile(m => m.Last <= applied))
        {
            var restored = new RecordBuffer();
            foreach (var record in new SingleRecords(message.Records.Span, origin))
            {
                // The donor's vector leaves out the origins that are collected, whose values may be deleted.
                var isLive = record.Kind is RecordKind.Value or RecordKind.Deleted && !contents.IsCollected(record);
                if (isLive && !running.Drops(origin, record.WrittenClock) && stream.Merge(record))
                    restored.Add(record, IncarnationId.None);
            }
            if (restored.Count > 0)
                context.Outbox.Persist(new EntriesItem(restored.Count, restored.Take()));
        }
    }

    private bool DropsFlush(TruncationItem step) =>
        Keyspace.Flushes.Bounds.Any(flush => step.Drops(flush.Version.Incarnation, flush.Version.Clock));

    private void AddIfDropped(ReadOnlySpan<byte> name, List<byte[]> names)
    {
        if (Keyspace.TryGet(name, out var entry) && Drops(entry))
            names.Add(name.ToArray());
    }

    private void Remove(List<byte[]> names)
    {
        foreach (var some in names.Chunk(MaxNamesPerItem))
            Log(Dropped! with { Names = some });
    }

    private void Log(TruncationItem step)
    {
        _hasRemoved = !step.IsLast;
        context.Outbox.Persist(step);
        Apply(step);
    }

    private readonly struct DroppedNames(Truncation truncation) : IEntryVisitor
    {
        public List<byte[]> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (truncation.Drops(entry))
                Names.Add(key.ToArray());
        }
    }
}
