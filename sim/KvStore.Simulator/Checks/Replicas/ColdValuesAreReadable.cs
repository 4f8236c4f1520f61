using KvStore.Core.Storage.Cold;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// Each cold value is where its replica would read it, and only a fault of the disk makes a read fail. At rest nothing
/// is damaged, and the count of cold bytes is exact.
/// </summary>
internal sealed class ColdValuesAreReadable(RunView view) : Invariant(view)
{
    /// <summary>The count of the errors that clients got.</summary>
    public const string Errors = "cold value unreadable for a client";

    /// <summary>One look at all values in so many seconds of each machine.</summary>
    private const int Rarity = 4;

    public override string Name => "cold values are readable";

    public override bool Applies => View.Plan.Cold is not null;

    public override bool NeedsRest => true;

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Reply?.ToString() is not { } reply || !reply.Contains("IOERR ", StringComparison.Ordinal))
            return;
        View.Coverage.Hit(Errors);
        if (!View.Machines.Any(m => (View.Plan.Forwards || m.Index == operation.Machine) && m.Reads!.Explains(reply)))
            Fail($"no fault explains {operation}");
    }

    public override void OnRecovered(Machine machine) => Look(machine);

    public override void AtCheckpoint(Machine machine)
    {
        var failed = machine.Process!.Replica!.Cold.Counters.FailedReads;
        if (failed > machine.Reads!.BadCount)
            Fail($"{machine} has failed to read {failed} values, and its disk {machine.Reads.BadCount}");
        if (View.Random.Next(Rarity) == 0)
            Look(machine);
    }

    public override string? WhatIsUnsettled() =>
        View.Recovered.Select(WhatIsUnsettled).FirstOrDefault(static what => what is not null);

    // Flushed and retired entries count until they are freed.
    private static string? WhatIsUnsettled(Machine machine)
    {
        var replica = machine.Process!.Replica!;
        if (replica.Cold.Damaged > 0)
            return $"{machine} has damaged values: {replica.Cold.Errors.FirstOrDefault()?.Message}";
        if (replica.Cold.Counters.OverdueMs > 0)
            return $"{machine} has an overdue read";
        var places = StoredValues.ColdOf(replica);
        var bytes = places.Sum(static place => (long)place.Value.Length);
        return places.Find(static place => !place.IsIntact) is { } rotten
            ? $"{machine} has not noticed the damage of {UnreadableValueException.KeyOf(rotten.Name)}"
            : bytes != replica.Cold.Bytes ? $"{machine} counts {replica.Cold.Bytes} cold bytes, and has {bytes}"
            : null;
    }

    private void Look(Machine machine)
    {
        foreach (var place in StoredValues.ColdOf(machine.Process!.Replica!))
        {
            Checked();
            if (!place.Value.Describes(place.ReadWritten()))
            {
                Fail($"the value of {UnreadableValueException.KeyOf(place.Name)} is not where {machine} would read "
                    + $"it: {place.File?.Name ?? "a closed file"}, offset {place.Offset}");
            }
        }
    }
}
