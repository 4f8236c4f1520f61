using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.AntiEntropy;

/// <content>
/// Digests are compared, and what differs is asked for chunk by chunk, at the receiver's own pace. Live mutations go on
/// meanwhile: they make slots differ for a moment, and should not make them travel. So a partition that differs is gone
/// over in three steps: the entries that the donor's vector shows to be missing here; the slots that differed once
/// more, as long as the stream evens out at least half of them; and of those that still differ a list, and what it
/// shows to be wanted. The first step only saves the third one work: what the session claims rests on every slot having
/// been equal, or listed.
/// </content>
internal sealed partial class SyncReceiver
{
    private void Request(SyncSession session, SyncRange range)
    {
        // Only a snapshot frees the files of a discarded keyspace, so a load must not take its space.
        if (!context.Stage.IsComplete && contents.Capacity.Disk.Own.HoldsWriters)
        {
            (range.IsPausing, range.UntilMs) = (true, context.ElapsedMs);
            return;
        }
        range.Part = 0;
        range.Early.Clear();
        range.IsPausing = false;
        range.Marker = default;
        range.UntilMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        context.Outbox.SendAtOnce(session.Donor, range.IsComparing
            ? new DigestRequest(context.Identity.Incarnation, session.Id, range.Partition) { Slots = range.Slots }
            : EntryRequest(session, range));
    }

    private TransferRequest EntryRequest(SyncSession session, SyncRange range)
    {
        var request = new TransferRequest(
            context.Identity.Incarnation, session.Id, range.Cursor, range.Last, range.Slots) { Step = range.Step };
        return range.Step switch
        {
            TransferStep.News => request with { Held = stream.Origins.Vector() },
            TransferStep.List => request with { Seed = context.HashSeed },
            TransferStep.Wanted =>
                request with { Seed = context.HashSeed, Until = range.Until, Wanted = [.. range.Wanted] },
            _ => request,
        };
    }

    /// <summary>Compares what a donor shows of its digests, and asks for what differs.</summary>
    public void OnDigestReply(DigestReply reply)
    {
        if (_session is not { } session || reply.Replica != session.Donor || reply.Transfer != session.Id)
            return;
        var range = session.Ranges.Find(r => r.IsComparing && !r.IsPausing && r.Partition == reply.Partition);
        if (range is null
            || !reply.Slots.SetEquals(range.Slots)
            || reply.Digests.Length != DigestReply.CountOf(reply.Partition, reply.Slots))
            return;
        if (!MayMerge(session, reply.Registry, reply.Vector, reply.Collected, reply.CollectedClock))
            return;
        range.Attempts = 0;
        session.Bound(reply.Vector);
        MergeFlushes(session, reply.Flushes);
        if (reply.Partition == DigestRequest.Root)
        {
            // The donor's vector covers the entries that it has lost, and equal digests would not show those.
            if (session.DonorVote.IsDamaged && reply.Suspects.Count > 0)
                session.Skip();
            session.Compare(reply.Digests, contents.Keyspace);
            session.Ranges.Clear();
            var ranges = session.IsBackground ? 1 : context.Settings.TransferWindow;
            while (session.Ranges.Count < ranges && session.TryNext(contents.Keyspace, out var partition))
                CompareSlots(session, new SyncRange(), partition);
            CompleteIfDone(session);
            return;
        }
        range.Digests = Spread(reply);
        var before = range.Left.Count;
        range.Left = Differing(reply.Partition, range.Digests.Span, reply.Slots);
        suspects.Weigh(session, range, reply, range.Left);
        if (!range.IsSecondLook)
        {
            session.Slots += range.Left.Count;
            context.Counters.SlotsDiffering += range.Left.Count;
        }
        range.IsEvening = range.IsSecondLook && range.Left.Count > 0 && range.Left.Count <= before / 2;
        Exchange(session, range, isNews: !stream.Origins.Vector().Covers(reply.Vector));
    }

    /// <summary>The digests of a reply, each at the place of its slot.</summary>
    private static UInt128[] Spread(DigestReply reply)
    {
        var digests = new UInt128[Keyspace.SlotsPerPartition];
        var at = 0;
        for (var i = 0; i < Keyspace.SlotsPerPartition; i++)
        {
            if (reply.Slots.Contains(i))
                digests[i] = reply.Digests.Span[at++];
        }
        return digests;
    }

    /// <summary>Does what is next for the slots of a partition that differ.</summary>
    private void Exchange(SyncSession session, SyncRange range, bool isNews)
    {
        if (range.Repair is { } repair)
            range.Receive(range.Partition, range.Partition, repair.Slots);
        else if (range.Left.Count == 0)
        {
            GoOn(session, range);
            return;
        }
        else if (range.IsSecondLook && !range.IsEvening)
            range.Receive(range.Partition, range.Partition, range.Left, TransferStep.List);
        else if (isNews && !range.IsSecondLook)
            range.Receive(range.Partition, range.Partition, range.Left, TransferStep.News);
        else
        {
            LookAgain(session, range);
            return;
        }
        Request(session, range);
    }

    /// <summary>A session that no replica waits for gives the stream a moment.</summary>
    private void LookAgain(SyncSession session, SyncRange range)
    {
        range.CompareAgain();
        RequestPaced(session, range, mayPause: session.Reason == SyncSessionReason.Periodic);
    }

    private SlotSet Differing(int partition, ReadOnlySpan<UInt128> digests, SlotSet among)
    {
        var differing = new SlotSet();
        for (var i = 0; i < digests.Length; i++)
        {
            if (among.Contains(i) && contents.Keyspace.SlotDigest((partition * digests.Length) + i) != digests[i])
                differing.Add(i);
        }
        return differing;
    }

    /// <summary>Takes in a part of the entries, or of a list, that was asked for.</summary>
    public void OnTransferChunk(TransferChunk chunk)
    {
        if (_session is not { } session || chunk.Replica != session.Donor || chunk.Transfer != session.Id)
            return;
        // A part of a chunk that was asked for twice, or one whose predecessor was lost: the time-out asks again.
        var range = session.Ranges.Find(
            r => !r.IsComparing && !r.IsPausing && r.Cursor == chunk.Cursor && r.Step == chunk.Step);
        if (range is null || TryKeepEarly(session, range, chunk))
            return;
        if (chunk.Part != range.Part || (chunk.Part > 0 && chunk.Answer != range.Answer))
            return;
        if (!MayMerge(session, chunk.Registry, chunk.Vector, chunk.Collected, chunk.CollectedClock))
            return;
        var hasRoom = chunk.Step == TransferStep.List || contents.LoadLimit.Admit(chunk.Records.Length);
        session.LacksRoom |= !hasRoom;
        if (context.Stage.HasStoppedLoading)
            return;
        range.Answer = chunk.Answer;
        range.Part++;
        range.Attempts = 0;
        range.UntilMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        session.Bound(chunk.Vector);
        MergeFlushes(session, chunk.Flushes);
        if (chunk.Step == TransferStep.List)
            TakeList(session, range, chunk);
        else
            MergeEntries(session, range, chunk, hasRoom);
        if (chunk.More)
            return;
        context.Counters.ChunksReceived++;
        if (range.Wanted.Count > 0 && !FinishList(range, chunk.Next))
        {
            RequestPaced(session, range, mayPause: chunk.Step == TransferStep.Wanted);
            return;
        }
        if (chunk.Next != 0)
        {
            range.Cursor = chunk.Next;
            range.Partition = (int)(chunk.Next & (Keyspace.Partitions - 1));
            // A chunk that ended early had the donor walk for long.
            RequestPaced(session, range, mayPause: true);
            return;
        }
        CompleteStep(session, range, chunk.CollectedClock);
    }

    /// <summary>
    /// Behind a list that shows something wanted, or an answer that brought of it: true when all of it is here.
    /// </summary>
    private static bool FinishList(SyncRange range, ulong next)
    {
        if (range.Step == TransferStep.List)
        {
            range.ReceiveWanted(until: next);
            return false;
        }
        if (next != range.Until)
        {
            range.Cursor = next;
            return false;
        }
        range.ListOn();
        return true;
    }

    private void CompleteStep(SyncSession session, SyncRange range, ulong collectedClock)
    {
        if (session.IsWhole)
        {
            GoOn(session, range);
            return;
        }
        if (range.Step == TransferStep.News)
        {
            LookAgain(session, range);
            return;
        }
        var done = range.Repair?.Slots ?? range.Left;
        suspects.Complete(range, collectedClock);
        truncation.Sweep(range.Last, done);
        // What still differs is newer here, or was written meanwhile.
        if (!session.HasMore)
            session.HasMore = Differing(range.Last, range.Digests.Span, done).Count > 0;
        range.Left = range.Left.Except(done);
        range.Repair = null;
        range.Partition = range.Last;
        Exchange(session, range, isNews: !stream.Origins.Vector().Covers(session.Vector!));
    }

    /// <summary>Finds out what of a list is wanted.</summary>
    private void TakeList(SyncSession session, SyncRange range, TransferChunk chunk)
    {
        // Asked for twice.
        if (chunk.Part == 0)
            range.Wanted.Clear();
        for (var listed = chunk.Records.Span; ListedEntry.TryRead(ref listed, out var theirs);)
        {
            if (IsWanted(range.Last, theirs))
                range.Wanted.Add(theirs.Hash);
        }
        session.UnpausedBytes += chunk.Records.Length;
        context.Counters.ListedEntries += chunk.Count;
    }

    private bool IsWanted(int partition, in ListedEntry theirs)
    {
        if (theirs.Version <= contents.Keyspace.Flushes.OfAll)
            return false;
        if (theirs.Member.IsEmpty
            ? contents.Keyspace.TryFind(partition, theirs.Hash, out var mine)
            : contents.Keyspace.TryGet(theirs.Member, out mine))
            return mine.Version < theirs.Version || truncation.Drops(mine)
                || (mine.Version == theirs.Version && (uint)ContentHash.OfEntry(mine) != theirs.Content);
        if (theirs.Version.Clock > context.Watermark.Clock || truncation.IsRunning)
            return true;
        context.Counters.Refused++;
        return false;
    }

    private void MergeFlushes(SyncSession session, FlushVersions flushes)
    {
        context.Clock.Observe(flushes.Newest.Clock);
        truncation.OnAnswered(session.Donor);
        foreach (var flush in flushes.Bounds)
        {
            session.Flushes = session.Flushes.With(flush);
            if (contents.Flush(flush))
                context.Outbox.Persist(FlushVersionItem.Of(flush));
        }
    }

    private void MergeEntries(SyncSession session, SyncRange range, TransferChunk chunk, bool hasRoom)
    {
        var all = chunk.Records.Span;
        if (hasRoom)
            truncation.MakeWayFor(all);
        var records = new RecordsAhead(contents.Keyspace, all, chunk.Count, IncarnationId.None);
        // Those that changed something. They are a copy only where others lie between them.
        var changed = chunk.Records;
        var copy = Span<byte>.Empty;
        var (length, count) = (0, 0);
        var hasSuspects = chunk.Suspects.Count > 0 || contents.Keyspace.SuspectSlots.Count > 0;
        for (var i = 0; i < chunk.Count; i++)
        {
            var from = all.Length - records.Rest.Length;
            var record = records.Read();
            // Deletions make room. The repair of a suspect slot must see all that the donor has.
            if (!hasRoom && !hasSuspects && record.Kind is RecordKind.Value or RecordKind.ValueRun)
                continue;
            if (!(hasSuspects ? suspects.Merge(session, range, chunk, record) : stream.Merge(record)))
                continue;
            var to = all.Length - records.Rest.Length;
            if (from != length && copy.IsEmpty)
            {
                var bytes = new byte[all.Length];
                changed = bytes;
                copy = bytes;
                all[..length].CopyTo(copy);
            }
            if (!copy.IsEmpty)
                all[from..to].CopyTo(copy[length..]);
            length += to - from;
            count++;
        }
        // What was here already is in the log already, and what was refused must not come back with it.
        if (count > 0)
            context.Outbox.Persist(new EntriesItem(count, changed[..length]));
        session.UnpausedBytes += chunk.Records.Length;
        session.Entries += chunk.Count;
        session.Changed += count;
        context.Counters.TransferredEntries += chunk.Count;
        context.Counters.RepairedEntries += count;
    }

    private void GoOn(SyncSession session, SyncRange range)
    {
        if (session.TryNext(contents.Keyspace, out var partition))
        {
            range.CompareSlots(partition);
            RequestPaced(session, range, mayPause: session.UnpausedBytes >= context.Settings.MessageBytes);
            return;
        }
        session.Ranges.Remove(range);
        CompleteIfDone(session);
    }

    private void CompareSlots(SyncSession session, SyncRange range, int partition)
    {
        range.CompareSlots(partition);
        session.Ranges.Add(range);
        Request(session, range);
    }

    private void RequestPaced(SyncSession session, SyncRange range, bool mayPause)
    {
        if (!mayPause || !session.IsBackground || context.Settings.RepairPauseMs == 0)
        {
            Request(session, range);
            return;
        }
        session.UnpausedBytes = 0;
        range.IsPausing = true;
        range.UntilMs = context.ElapsedMs + context.Settings.RepairPauseMs;
    }
}
