using KvStore.Core.Versioning;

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
    Returns returns)
{
    /// <summary>Takes back one item of the log or of a snapshot, in the order in which they were written.</summary>
    public void Restore(LogItem item)
    {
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
            case FlushVersionItem flush when contents.IsPossible(flush.Version.Clock):
                context.Clock.Observe(flush.Version.Clock);
                contents.Keyspace.RaiseFlushVersion(flush.Version);
                break;
            case ClockReservationItem reservation when contents.IsPossible(reservation.Clock):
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
            case CoveredItem or BeyondItem:
                RestoreProgress(item);
                break;
            case RegistryItem registry:
                Restore(ReplicaRegistry.Decode(registry.State));
                break;
            case SlotMapItem map:
                maps.Restore(map);
                break;
            case UsersItem known:
                definitions.Restore(known.ApplyTo(definitions.Current));
                break;
            case IndexesItem indexes:
                definitions.Restore(indexes.ApplyTo(definitions.Current));
                break;
            case CollectedItem collected when contents.IsPossible(collected.Clock):
                context.Watermark.Adopt(collected.Vector, collected.Clock);
                context.Watermark.PersistedClock = context.Watermark.Clock;
                break;
            case FlushVersionItem or ClockReservationItem or CollectedItem:
                break;
            default:
                RestoreLife(item);
                break;
        }
    }

    private void Restore(ReplicaRegistry registry)
    {
        foreach (var entry in registry.Entries)
            contents.IsPossible(entry.Clock);
        registrations.Restore(registry.WithPossibleClocks());
    }

    private void RestoreProgress(LogItem item)
    {
        if (item is CoveredItem covered)
        {
            foreach (var (origin, mark) in covered.Vector)
                stream.Origins.Of(origin).CoverUpTo(mark);
        }
        else if (item is BeyondItem beyond && stream.Origins.Of(beyond.Origin).CanAdd(beyond.First, beyond.Last))
        {
            stream.Origins.Of(beyond.Origin).Add(beyond.First, beyond.Last, beyond.Clock);
            if (beyond.Origin == registrations.CommitOrigin && beyond.First == beyond.Last)
                stream.Origins.Of(beyond.Origin).Terms.Add(beyond.First, beyond.Clock);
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
            case PromiseItem promise when contents.IsPossible(promise.Term.Clock):
                quorum.Tail.Restore(promise.Term);
                break;
            case TailItem { Proposal: var (term, entry) } when IsPossible(term, entry):
                quorum.Tail.Restore(Copy(new Proposal(term, entry)));
                break;
            case AcknowledgedItem owed when owed.Tail is null || IsPossible(owed.Tail.Term, owed.Tail.Entry):
                quorum.Tail.Suspended = owed with { Tail = owed.Tail is null ? null : Copy(owed.Tail) };
                break;
            case PromiseItem or TailItem or AcknowledgedItem:
                break;
            case LoadingItem loading:
                context.Stage.LoadFrom(new LoadSource(loading.Collected, loading.Clock));
                break;
            case IdentityItem identity:
                context.Identity.ReplicaId = identity.ReplicaId;
                if (!identity.BeginsRebuild)
                    break;
                returns.Rebuild.ForgetClaims();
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

    private bool IsPossible(VersionStamp term, Mutations entry)
    {
        var clock = term.Clock;
        for (var records = entry.Records.Span; !records.IsEmpty;)
            clock = Math.Max(clock, EntryRecord.Read(ref records, entry.Origin).Version.Clock);
        return contents.IsPossible(clock);
    }

    private void Restore(EntriesItem entries)
    {
        var records = new RecordsAhead(contents.Keyspace, entries.Records.Span, entries.Count, IncarnationId.None);
        for (var i = 0; i < entries.Count; i++)
        {
            var record = records.Read();
            if (!contents.IsPossible(record.WrittenClock) || contents.Renewals.Bases.TryRestore(record))
                continue;
            if (FirstFormat.IsUnconverted(record.Key))
                record = FirstFormat.Convert(record);
            stream.Origins.Of(record.Version.Incarnation).Saw(record.WrittenClock);
            contents.Apply(record, out _);
        }
        if (!records.Rest.IsEmpty)
            throw new FormatException("Malformed log item: bytes behind the last entry.");
    }
}
