using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.MutationStreams;

/// <content>What comes from other replicas: by its numbers, or by a session.</content>
internal sealed partial class MutationStream
{
    private readonly Reordering _delayed = new();

    // What a loading replica has from its donor so far is as of this clock; anything older that matters comes with a
    // chunk.
    private ulong LoadedClock => context.Stage.Source?.Clock ?? context.Watermark.Clock;

    /// <summary>True if a sync session has brought a flush that no applied number stands for.</summary>
    public bool HasFlushBeyond =>
        contents.Keyspace.Flushes.Newest.Clock > context.Watermark.Clock
        && contents.Keyspace.Flushes.Bounds.Any(IsBeyond);

    /// <summary>Whether no mutation of a version's origin up to its clock can still arrive.</summary>
    public bool HasAllBefore(VersionStamp version) =>
        version.Incarnation == context.Identity.Incarnation
        || Origins.Find(version.Incarnation) is not { } progress
        || progress.Mark.Clock >= version.Clock;

    /// <summary>Takes in what another replica accepted.</summary>
    public void Receive(Mutations message)
    {
        // Published messages come back to their publisher.
        if (message.Origin == context.Identity.Incarnation || message.Sender == context.Identity.Incarnation)
            return;
        // The publication of what has come early.
        var isRepeat = message.Last <= Origins.AppliedOf(message.Origin) && !Receipts.IsFetching(message.Origin);
        if (isRepeat && CopyWait.HasBoundaries)
            return;
        context.Counters.Received += message.Count;
        if (IsAheadOfLeadersGap(message))
            Delay(message);
        else
            TakeIfAllowed(message);
        TakeDelayed();
    }

    private void TakeIfAllowed(Mutations message)
    {
        if (MayTake(message) && contents.LoadLimit.Admit(message.Records.Length))
            Take(message);
        else
            context.Counters.Late += message.Count;
    }

    private bool IsAheadOfLeadersGap(Mutations message)
    {
        if (context.Term is not { } record || !context.Stage.IsComplete)
            return false;
        var isOfLeader = message.Origin == record.Leader || message.Origin == context.Leader.Leader;
        return isOfLeader && message.First > Origins.AppliedOf(message.Origin) + 1;
    }

    private void Delay(Mutations message)
    {
        _delayed.Add(message);
        var progress = Origins.Of(message.Origin);
        progress.Announce(message.Last);
        Backfills.NoteReceived(message.Origin, progress, progress.Applied);
    }

    private void TakeDelayed()
    {
        while (_delayed.Take(Origins.AppliedOf(_delayed.Origin)) is { } next)
            TakeIfAllowed(next);
    }

    private void Take(Mutations message)
    {
        Reruns.Find(message);
        var progress = Origins.Of(message.Origin);
        if (progress.Holds(message.First, message.Last) || progress.IsClosed)
        {
            context.Counters.Superseded += message.Count;
            if (Receipts.Take(message))
                _backlog.Add(message);
            return;
        }
        var before = progress.Applied;
        if (progress.CanAdd(message.First, message.Last) && TryApply(message, progress, out var clock))
        {
            progress.Add(message.First, message.Last, clock);
            Keep(message);
            context.Outbox.Persist(new MutationsItem(message));
            if (NoteTerm(message, progress) is { } record)
                Origins.Boundaries.Adopt(record);
            _acknowledge.Add(message.Origin);
            ForwardedWaits.Answer();
            contents.Renewals.OnApplied(message.Origin, progress.Applied);
            if (message.Origin == peers.Registrations.CommitOrigin && RegistryDecision.Read(message) is { } decided)
                ApplyDecision(decided, message.Sender);
        }
        else
        {
            context.Counters.Dropped++;
            progress.Announce(message.Last);
        }
        Backfills.NoteReceived(message.Origin, progress, before);
    }

    /// <summary>
    /// Takes in an entry that came outside of the numbered stream; true when the keyspace is another now.
    /// </summary>
    public bool Merge(in EntryRecord record)
    {
        if (contents.IsCollected(record) && context.Stage.Truncation is null)
        {
            context.Clock.Observe(record.WrittenClock);
            context.Counters.Refused++;
            return false;
        }
        if (record.Version.Incarnation != context.Identity.Incarnation)
            Origins.Of(record.Version.Incarnation).Saw(record.WrittenClock);
        var diverged = context.Counters.Diverged;
        if (!contents.Apply(record, out var previous))
            return context.Counters.Diverged > diverged;
        contents.Conflicts.NoteOverwritten(record, previous);
        return true;
    }

    /// <summary>A session is complete: this keyspace dominates what the donor held.</summary>
    public void Cover(VersionVector vector, IncarnationId donor)
    {
        RequestReceipts(vector, donor);
        var advanced = false;
        foreach (var (origin, mark) in vector)
        {
            if (origin == context.Identity.Incarnation)
                continue;
            var progress = Origins.Of(origin);
            if (mark.Number > progress.Applied)
            {
                // The last slice may be among them. Otherwise the next one says so.
                (advanced, progress.IsSlicing) = (true, false);
                _acknowledge.Add(origin);
                KeptTransfers.OnMissed(origin, mark);
                // The last of them may be a receipt without an entry, and this replica's own must come after it.
                context.Clock.Observe(mark.IsClosed ? 0 : mark.Clock);
            }
            advanced |= mark.IsClosed && !progress.IsClosed;
            progress.CoverUpTo(mark);
            contents.Renewals.OnApplied(origin, progress.Applied);
        }
        if (advanced)
            context.Outbox.Persist(new CoveredItem(vector));
    }

    /// <summary>
    /// What is closed here has no number that another registered replica that has loaded has and this one has not;
    /// logged, as every number is.
    /// </summary>
    public void NoteClosed(VersionVector theirs)
    {
        List<KeyValuePair<IncarnationId, OriginMark>>? raised = null;
        foreach (var (origin, mark) in theirs)
        {
            if (Origins.Find(origin) is { } progress && progress.ObserveClosed(mark.Number))
                (raised ??= []).Add(new(origin, progress.Mark));
        }
        if (raised is not null)
            context.Outbox.Persist(new CoveredItem(new VersionVector(raised)));
    }

    /// <summary>
    /// A status may overtake mutations that are still on their way, so only what its sender held at the status before
    /// is taken as missed if it is not here by now.
    /// </summary>
    public void NoteMissed(VersionVector before, VersionVector now)
    {
        foreach (var (origin, mark) in now)
        {
            if (origin != context.Identity.Incarnation && mark.Number > 0)
                Origins.Of(origin).Announce(Math.Min(mark.Number, before[origin].Number));
        }
    }

    /// <summary>The origin filter, and what a replica that loads must not take.</summary>
    private bool MayTake(Mutations message)
    {
        // The first chunk would clear it anyway, and until then the keyspace may hold contents to set aside.
        if (context.Stage is { IsComplete: false, Source: null } or { IsSettingAside: true })
            return false;
        // To a replica that loads, what is older than its donor's watermark comes with a chunk, or was deleted. It is
        // not noted as held: the transfer may end before.
        if (!context.Stage.IsComplete && LoadedClock > 0 && ClockOfFirst(message) <= LoadedClock)
            return false;
        // Voters that were forgotten may go on committing, under the numbers that the others use too.
        if (message.Origin == peers.Registrations.CommitOrigin)
            return peers.Registry.IsCurrent(message.Sender);
        if (message.Last > Origins.Boundaries.TakenUpTo(message.Origin))
            return false;
        // A late registration costs nothing: what was refused shows as a gap, and is asked for again.
        return peers.Registry.IsCurrent(message.Origin)
            || peers.Registrations.IsHeldByRegistered(message.Origin, message.Last);
    }

    // The leader may have received more writes of the forgotten replicas since its proposal.
    private void ApplyDecision(ReplicaRegistry decided, IncarnationId sender)
    {
        var forgotten = decided.Entries.Where(
            e => e.IsForgottenByVote && peers.Registry.Find(e.ReplicaId) is { Forgotten: false });
        peers.Registrations.Vouching.MergeDecided(
            sender == context.Identity.Incarnation ? forgotten.Aggregate(decided, Origins.CutOff) : decided);
    }

    // Returns the record with which the message begins a term; null for none.
    private TermRecord? NoteTerm(Mutations message, OriginProgress progress)
    {
        if (message.Origin != peers.Registrations.CommitOrigin)
            return null;
        progress.Terms.Note(message);
        return TermRecord.Of(message);
    }

    private static ulong ClockOfFirst(Mutations message)
    {
        var records = message.Records.Span;
        return EntryRecord.Read(ref records, message.Origin).WrittenClock;
    }

    // False if a patch lacks its base. The message then leaves a gap, which a backfill or a sync session fills.
    private bool TryApply(Mutations message, OriginProgress progress, out ulong clock)
    {
        (clock, var failures) = (0, contents.Patches.Failures);
        if (PatchChain.AllOf(message) is { Length: > 0 } chains)
        {
            // A replay must find the documents as they are here.
            PublishPending();
            if (!contents.Patches.TryPrepare(message, chains))
            {
                if (message.First == progress.Applied + 1)
                    Documents.OnRefused(message);
                return false;
            }
            ReleaseBases(message, progress);
        }
        clock = Apply(message, progress);
        if (contents.Patches.Failures == failures)
            return true;
        // An earlier record of the message has made a base expire.
        context.Outbox.Persist(new MutationsItem(message));
        progress.SawUpTo(clock);
        return false;
    }

    // Otherwise an entry's own patches would have their bases copied.
    private void ReleaseBases(Mutations message, OriginProgress progress)
    {
        if (message.First == progress.Applied + 1)
            contents.Renewals.Bases.OnDecided(message.Origin, message.First);
    }

    // Returns the clock of the last one.
    private ulong Apply(Mutations message, OriginProgress progress)
    {
        var records = RecordsOf(message);
        ulong clock = 0;
        for (var number = message.First; number <= message.Last; number++)
        {
            var record = records.Read();
            progress.NoteWrite(clock = record.WrittenClock);
            contents.RenewalHistory.Note(record);
            // A write may replace what has expired, which listeners must learn of as such.
            if (!(contents.Keyspace.UsesFieldDeadlines && contents.Live.ExpireReplacedField(record))
                && record.Kind == RecordKind.Deleted && message.Origin == peers.Registrations.CommitOrigin
                && !contents.Live.ExpireFieldSlice(record.Key))
                contents.Live.Exists(record.Key);
            if (record.Kind == RecordKind.Receipt)
                ApplyReceipt(record, message, isLast: number == message.Last);
            else if (progress.Holds(number))
                context.Counters.Superseded++;
            else if (record.IsRun)
                ApplyRun(record);
            else if (contents.IsCollected(record))
                NoteBelowCollected();
            else if (contents.Apply(record, out var previous))
                contents.Conflicts.NoteApplied(record, previous);
            else
                contents.Conflicts.NoteSuperseded(record, previous);
        }
        return clock;
    }

    // The definitions are logged before the entry, so recovery need not look for them.
    private void ApplyReceipt(in EntryRecord record, Mutations entry, bool isLast)
    {
        context.Clock.Observe(record.WrittenClock);
        TakeReceipt(record, entry.Origin);
        // The last record of a committed entry may be a decision on the registry, which begins as definitions do.
        var mayBeDecision = isLast && entry.Origin == peers.Registrations.CommitOrigin;
        if (!mayBeDecision && DefinitionRecord.Begins(record.Value) && !SliceRecord.Is(record.Value))
            definitions.Commit(DefinitionRecord.Read(record.Value), entry.Sender == context.Identity.Incarnation);
    }

    private void TakeReceipt(in EntryRecord record, IncarnationId origin)
    {
        if (SliceRecord.Is(record.Value))
            Origins.Of(origin).IsSlicing = record.Value.SequenceEqual(SliceRecord.Unfinished);
        else
            Kept.Take(record);
    }

    private void ApplyRun(in EntryRecord record)
    {
        context.Counters.Applied++;
        contents.ApplyRun(record, contents.Conflicts);
    }

    private RecordsAhead RecordsOf(Mutations message) =>
        new(contents.Keyspace, message.Records.Span, message.Count, message.Origin);

    private void NoteBelowCollected()
    {
        context.Counters.Superseded++;
        context.Counters.BelowCollected++;
    }

    private bool IsBeyond(FlushBound flush)
    {
        var (clock, origin) = (flush.Version.Clock, flush.Version.Incarnation);
        var isApplied = origin == context.Identity.Incarnation || Origins.Find(origin)?.Mark.Clock >= clock;
        return clock > context.Watermark.Clock && !isApplied;
    }
}
