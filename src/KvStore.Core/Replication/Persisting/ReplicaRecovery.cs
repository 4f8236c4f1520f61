namespace KvStore.Core.Replication.Persisting;

/// <summary>What an earlier process of this node remembered, taken back before the first turn.</summary>
internal sealed class ReplicaRecovery(
    ReplicaContext context,
    Registrations registrations,
    Definitions definitions,
    Contents contents,
    MutationStream stream,
    MapStore maps,
    Quorum quorum,
    Truncation truncation,
    Returns returns) : ItemReplay
{
    internal override DefinitionSet Definitions { get => definitions.Current; set => definitions.Restore(value); }

    internal override OriginProgress Of(IncarnationId origin) => stream.Origins.Of(origin);

    internal override bool IsPossible(ulong clock) => contents.IsPossible(clock);

    internal override void Take(ReplicaRegistry registry) => registrations.Restore(registry);

    internal override void Take(LogItem item)
    {
        NoteMissedReceipts(item);
        switch (item)
        {
            case MutationsItem mutations:
                contents.Keyspace.IsReplaying = true;
                stream.Restore(mutations.Message);
                contents.Keyspace.IsReplaying = false;
                break;
            case EntriesItem entries:
                contents.Keyspace.IsRecovering = true;
                Restore(entries);
                contents.Keyspace.IsRecovering = false;
                break;
            case FlushVersionItem flush:
                context.Clock.Observe(flush.Version.Clock);
                contents.Keyspace.Flush(flush.Flush);
                break;
            case ClockReservationItem reservation:
                context.Clock.Observe(reservation.Clock);
                break;
            case ClockStepItem step:
                context.Time.Restore(step);
                contents.Keyspace.Advance(context.NowMs);
                break;
            case ExpiredItem expired:
                contents.Expiry.Restore(expired.Bound);
                break;
            case FinalExpiryItem final:
                contents.Expiry.Final.Restore(final.Bound);
                break;
            case BeyondItem beyond when beyond.Origin == registrations.CommitOrigin && beyond.First == beyond.Last
                && Of(beyond.Origin).CanAdd(beyond.First, beyond.Last):
                base.Take(item);
                Of(beyond.Origin).Terms.Add(beyond.First, beyond.Clock);
                break;
            case CoveredItem or BeyondItem or RegistryItem or UsersItem or IndexesItem:
                base.Take(item);
                break;
            case SlotMapItem map:
                maps.Restore(map);
                break;
            case RoomsItem rooms:
                contents.Capacity.Rooms.Restore(rooms);
                break;
            case TermItem term:
                stream.Origins.Boundaries.Restore(term.Record);
                break;
            case BootItem boot:
                context.Unsynced.Restore(boot);
                break;
            case CollectedItem collected:
                contents.InheritWatermark(collected.Vector, collected.Clock);
                break;
            default:
                RestoreLife(item);
                break;
        }
    }

    // A snapshot and a sync session bring the numbers of mutations without their receipts.
    private void NoteMissedReceipts(LogItem item)
    {
        if (item is BeyondItem beyond)
            stream.KeptTransfers.OnMissed(beyond.Origin, new(beyond.Last, beyond.Clock));
        if (item is not CoveredItem covered)
            return;
        foreach (var (origin, mark) in covered.Vector)
        {
            if (mark.Number > stream.Origins.AppliedOf(origin))
                stream.KeptTransfers.OnMissed(origin, mark);
        }
    }

    private void RestoreLife(LogItem item)
    {
        switch (item)
        {
            case ReadyItem:
                context.Stage.Complete();
                break;
            case ProtocolItem protocol:
                context.StoredProtocol.Restore(protocol);
                break;
            case VoterItem voter:
                quorum.Electorate.Restore(voter.Epoch);
                break;
            case PromiseItem promise:
                quorum.Tail.Restore(promise.Term);
                break;
            case TailItem tail:
                quorum.Tail.Restore(Copy(tail.Proposal));
                break;
            case AcknowledgedItem owed:
                quorum.Tail.Suspended = owed with { Tail = owed.Tail is null ? null : Copy(owed.Tail) };
                break;
            case LoadingItem loading:
                context.Stage.LoadFrom(new LoadSource(loading.Collected, loading.Clock));
                break;
            case IdentityItem identity:
                context.Identity.ReplicaId = identity.ReplicaId;
                if (!identity.BeginsRebuild)
                    break;
                returns.Rebuild.ForgetClaims();
                stream.Origins.Boundaries.ForgetRecord();
                context.Stage.Rebuild();
                break;
            case HeldWritesItem page:
                returns.Held.Restore(page);
                break;
            case ReturnItem state:
                returns.Held.Restore(state);
                break;
            case RenewalsItem renewals:
                contents.RenewalHistory.Restore(renewals);
                break;
            case CopyWaitItem wait:
                stream.CopyWait.Restore(wait);
                break;
            case BoundariesItem known:
                foreach (var boundary in known.Boundaries)
                    stream.Origins.Boundaries.Restore(boundary);
                break;
            case TruncationItem step:
                truncation.Apply(step);
                break;
            case RebuildItem:
                returns.Rebuild.Clear();
                break;
            default:
                throw new ArgumentException($"A replica does not know {item?.GetType().Name ?? "null"}.", nameof(item));
        }
    }

    // The records point into the reader's buffer.
    private static Proposal Copy(Proposal proposal) =>
        proposal with { Entry = proposal.Entry with { Records = proposal.Entry.Records.ToArray() } };

    private void Restore(EntriesItem entries)
    {
        var records = new RecordsAhead(contents.Keyspace, entries.Records.Span, entries.Count, IncarnationId.None);
        for (var i = 0; i < entries.Count; i++)
        {
            var record = records.Read();
            if (!contents.IsPossible(record.WrittenClock) || contents.Renewals.Bases.TryRestore(record))
                continue;
            stream.Origins.Of(record.Version.Incarnation).Saw(record.WrittenClock);
            contents.Apply(record, out _);
        }
        if (!records.Rest.IsEmpty)
            throw new FormatException("Malformed log item: bytes behind the last entry.");
    }
}
