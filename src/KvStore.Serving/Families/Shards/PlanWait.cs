using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Families.Shards;

/// <summary>A command that repeats its request to the rebalancer until the slot map shows a decision.</summary>
/// <param name="replica">This node's replica.</param>
/// <param name="planned">A map with the targets and pins; null to cancel.</param>
/// <param name="entriesPerSecond">The throttle; 0 for none.</param>
internal sealed class PlanWait(Replica replica, SlotMap? planned, int entriesPerSecond) : IContinuation
{
    private const long RepeatMs = 250;

    /// <summary>Enough for an election in the first group, and less than the default timeout of <c>kv</c>.</summary>
    private const long TimeoutMs = 5_000;

    private readonly long _number = replica.Groups.Map.Plan.Number + 1;
    private readonly long _untilMs = replica.ElapsedMs + TimeoutMs;
    private long _repeatAtMs;

    /// <inheritdoc cref="RebalanceState.DiscardsStrays"/>
    public bool DiscardsStrays { get; init; }

    /// <summary>The request is for a pin, which may let an automatic rebalance replace its plan at once.</summary>
    public bool IsForPin { get; init; }

    public bool IsOver => IsDecided || replica.ElapsedMs >= _repeatAtMs;

    /// <summary>True once this request, or a rival, is in the map.</summary>
    public bool IsDecided => replica.Groups.Map.Plan.Number >= _number;

    public bool HasTimedOut => replica.ElapsedMs >= _untilMs;

    /// <summary>True if the map has this request. Two connections of one node have the same author.</summary>
    public bool WasTaken => IsLatestPlan || (IsForPin && HasPins(replica.Groups.Map, planned!));

    private bool IsLatestPlan =>
        replica.Groups.Map is var map
        && map.Plan.Number == _number
        && map.Plan.Author == replica.Incarnation
        && map.Plan.EntriesPerSecond == entriesPerSecond
        && (map.Plan.Error.Length > 0
            || (planned is null ? map.Groups.All(static g => g.Target == g.Owned) : HasTargets(map, planned)));

    public Wait NextChange(Signals signals) => signals.Replica.Next;

    public void Send()
    {
        _repeatAtMs = replica.ElapsedMs + RepeatMs;
        replica.Groups.RequestPlan(_number, planned, entriesPerSecond, DiscardsStrays);
    }

    private static bool HasTargets(SlotMap map, SlotMap planned) =>
        planned.Groups.All(g => map[g.Name].Target == map.Pins.Translate(g.Target, planned.Pins))
        && HasPins(map, planned);

    // A pin that is removed may have dissolved already.
    private static bool HasPins(SlotMap map, SlotMap planned) =>
        planned.Pins.All.All(pin => (map.Pins.Find(pin.Database, pin.Prefix)?.Group ?? "") == pin.Group);
}
