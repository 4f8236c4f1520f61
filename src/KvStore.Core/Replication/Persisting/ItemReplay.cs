using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// The interpreter of log items. Recovery, the survey of a damaged folder and a restore differ only in where they keep
/// the result, and in the cases that they override.
/// </summary>
public abstract class ItemReplay : LogItemSink
{
    internal virtual DefinitionSet Definitions { get; set; } = DefinitionSet.Empty;

    /// <inheritdoc/>
    public override void Apply(LogItem item)
    {
        if (IsPossible(ClockOf(item)))
            Take(item);
    }

    internal abstract OriginProgress Of(IncarnationId origin);

    internal abstract void Take(ReplicaRegistry registry);

    /// <summary>Data with an impossible clock is left out, because nothing could ever replace it.</summary>
    internal virtual bool IsPossible(ulong clock) => clock < HybridClock.Limit;

    // An item's memory may be the reader's buffer.
    internal virtual void Take(LogItem item)
    {
        switch (item)
        {
            case RegistryItem stored:
                var registry = ReplicaRegistry.Decode(stored.State.ToArray());
                foreach (var entry in registry.Entries)
                    IsPossible(entry.Clock);
                Take(registry.WithPossibleClocks());
                break;
            case UsersItem users:
                Definitions = new UsersItem(users.State.ToArray()).ApplyTo(Definitions);
                break;
            case IndexesItem indexes:
                Definitions = indexes.ApplyTo(Definitions);
                break;
            case CoveredItem covered:
                foreach (var (origin, mark) in covered.Vector)
                    Of(origin).CoverUpTo(mark);
                break;
            case BeyondItem beyond when Of(beyond.Origin).CanAdd(beyond.First, beyond.Last):
                Of(beyond.Origin).Add(beyond.First, beyond.Last, beyond.Clock);
                break;
        }
    }

    // Entries and mutations are judged record by record.
    private static ulong ClockOf(LogItem item) => item switch
    {
        FlushVersionItem flush => flush.Version.Clock,
        ClockReservationItem reservation => reservation.Clock,
        CollectedItem collected => collected.Clock,
        PromiseItem promise => promise.Term.Clock,
        TailItem { Proposal: var proposal } => ClockOf(proposal),
        AcknowledgedItem { Tail: { } proposal } => ClockOf(proposal),
        _ => 0,
    };

    private static ulong ClockOf(Proposal proposal)
    {
        var clock = proposal.Term.Clock;
        for (var records = proposal.Entry.Records.Span; !records.IsEmpty;)
            clock = Math.Max(clock, EntryRecord.Read(ref records, proposal.Entry.Origin).Version.Clock);
        return clock;
    }
}
