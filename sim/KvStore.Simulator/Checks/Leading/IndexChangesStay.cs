using KvStore.Simulator.Clients;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// While one node at a time fails, the survivors show each search index as a regular register (Lamport, 1986): as its
/// last change left it, or as one that is in flight. Lists show that, and so do the replies to creates and drops. A
/// change without a reply takes effect before its node has returned, or never. If that node led the only group, it
/// does so before the survivors go on, or never.
/// </summary>
internal sealed class IndexChangesStay(RunView view) : Invariant(view)
{
    /// <summary>A change that has reached one survivor reaches the others with their next statuses.</summary>
    private static readonly TimeSpan Spreading = TimeSpan.FromSeconds(1);

    private static readonly Fact Initial = new(By: null, Exists: false, TimeSpan.MinValue, TimeSpan.MinValue);

    public override string Name => "index changes stay";

    public override bool Applies => View.Plan.IndexClients is not null;

    public override void AtEnd()
    {
        var operations = View.History.Operations;
        var flushes = operations.Where(static o => o.Command is "FLUSHALL" or "FLUSHDB").ToList();
        var lists = operations.Where(o => o is { Command: "FT._LIST", Outcome: Outcome.Ok } && IsAtSurvivor(o))
            .Select(static o => (By: o, Names: o.Reply!.Items.Select(static name => name.ToString()).ToList()))
            .ToList();
        var byName = operations.Where(static o => o.Command is "FT.CREATE" or "FT.DROPINDEX")
            .GroupBy(static o => o.Arguments[1], StringComparer.Ordinal);
        foreach (var calls in byName)
        {
            var changes = calls.Concat(flushes).Where(static o => o.Outcome != Outcome.Failed).Select(ChangeOf);
            var listed = lists.Select(list => Seen(list.By, list.Names.Contains(calls.Key)));
            var found = calls.Where(IsAtSurvivor).Select(FoundBy).OfType<Fact>();
            Check(calls.Key, [Initial, .. changes], [.. listed.Concat(found).OrderBy(static fact => fact.Until)]);
        }
    }

    private static Fact Seen(ClientOperation by, bool exists) => new(by, exists, by.Call, by.Return!.Value);

    // The state in which a create or drop found its index; null if the reply does not say.
    private static Fact? FoundBy(ClientOperation change)
    {
        if (change.Outcome == Outcome.Ok)
            return Seen(change, exists: change.Command == "FT.DROPINDEX");
        return change.Reply?.ToString() switch
        {
            "Index already exists" => Seen(change, exists: true),
            "Unknown Index name" => Seen(change, exists: false),
            _ => null,
        };
    }

    // Nodes may differ while a change is in flight, so a reply from that time proves nothing about later ones.
    private static bool IsSettled(Fact seen, List<Fact> changes) => !changes.Exists(
        change => change.Exists == seen.Exists && change.From <= seen.Until && seen.From <= change.Until);

    // When the first proof of the opposite state that began after a change has ended.
    private static TimeSpan EndOfEffect(Fact change, List<Fact> proofs) => proofs
        .Where(proof => proof.Exists != change.Exists && proof.From > change.Until)
        .Select(static proof => proof.Until)
        .DefaultIfEmpty(TimeSpan.MaxValue)
        .Min();

    private void Check(string index, List<Fact> changes, List<Fact> replies)
    {
        var acknowledged = changes.Where(static change => change.By?.Outcome == Outcome.Ok);
        List<Fact> proofs = [.. acknowledged, .. replies.Where(seen => IsSettled(seen, changes))];
        var effects = changes.ConvertAll(change => change with { Until = EndOfEffect(change, proofs) });
        foreach (var seen in replies)
        {
            Checked();
            var causes = effects.FindAll(effect => effect.Exists == seen.Exists && effect.From <= seen.Until);
            if (causes.Exists(cause => seen.From <= cause.Until))
                continue;
            var opposite = proofs.Where(proof => proof.Exists != seen.Exists && proof.Until < seen.From);
            Fail($"{index} {(seen.Exists ? "exists" : "is missing")} in {seen}, "
                + $"after the opposite in {opposite.MaxBy(static proof => proof.Until)}. "
                + $"The last change to that state was {causes.MaxBy(static cause => cause.From)}");
        }
    }

    private bool IsAtSurvivor(ClientOperation operation) => View.OutageDuring(operation) is null;

    private Fact ChangeOf(ClientOperation change) =>
        new(change, Exists: change.Command == "FT.CREATE", change.Call, DecidedAt(change));

    private TimeSpan DecidedAt(ClientOperation change)
    {
        var returned = change.Return ?? TimeSpan.MaxValue;
        if (View.OutageDuring(change) is not { } outage)
            return change.Outcome == Outcome.Ok ? returned : TimeSpan.MaxValue;
        // Definitions need no leader, so a node that has resumed takes changes before it has rejoined.
        if (change.Outcome == Outcome.Ok)
            return returned < outage.BackAt || returned > outage.Until ? returned : outage.Until;
        // Other groups know no boundary, and take the change whenever it arrives.
        var isFenced = View.Plan.Groups == 1 && change.Call < outage.SucceededAt;
        var decided = isFenced ? outage.SucceededAt!.Value : outage.Until;
        decided = decided < TimeSpan.MaxValue - Spreading ? decided + Spreading : decided;
        return decided > returned ? decided : returned;
    }

    /// <summary>An operation has made or found an index existent or absent, at some time in an interval.</summary>
    private sealed record Fact(ClientOperation? By, bool Exists, TimeSpan From, TimeSpan Until)
    {
        // The reply to a list is long.
        public override string ToString() =>
            By is null ? "the start" : $"#{By.Id} {By.Command} at n{By.Machine + 1} at {From} ({By.Outcome})";
    }
}
