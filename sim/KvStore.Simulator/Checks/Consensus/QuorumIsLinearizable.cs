using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>
/// Where all clients ask for a quorum, what they see is linearizable, key by key, whatever node each of them talks to,
/// and whatever clocks, disks, networks and processes do, for as long as a majority keeps its data
/// (<see cref="MajorityWatch"/>).
/// </summary>
internal sealed class QuorumIsLinearizable(RunView view) : StrongInvariant(view)
{
    private const int RepeatedFlushes = 3;

    public override string Name => "a quorum is linearizable";

    public override void AtEnd()
    {
        foreach (var (key, calls) in Split(this))
        {
            var end = EndOf(key);
            List<KeyCall> judged = [.. calls.Where(c => c.Call < end).Select(c => c.Until(end))];
            Check(new KeySegments(key, judged, MachineMs, View.EarlyMs));
        }
    }

    private static long MachineMs => MachineClock.Beginning.ToUnixTimeMilliseconds();

    /// <summary>The calls on each key and field that the model covers.</summary>
    public static IEnumerable<(string Key, List<KeyCall> Calls)> Split(Invariant judge)
    {
        var view = judge.View;
        var operations = view.History.Operations;
        var flushes = Flushes(view);
        // Most commands on keys without a model yield no call.
        foreach (var key in view.Keys.All)
            judge.Omit(OmissionOf(Covering.KeyOf(key.Text)));
        return operations.Where(static o => !o.IsWeak)
            .SelectMany(o => CallsOf(o).Where(call => !call.IsRead || !view.MayReadStale(o)))
            .Where(static c => OmissionOf(c.Key) is null)
            .GroupBy(static c => c.Key, StringComparer.Ordinal)
            .Select(group => (group.Key, Calls: group
                .Concat(flushes.SelectMany(flush => KeyCall.OfFlush(flush, group.Key)))
                .OrderBy(static c => c.Call)
                .ToList()));
    }

    /// <summary>Each flush, as often as it may clear a key: a group that gains a range is flushed again.</summary>
    public static List<ClientOperation> Flushes(RunView view) =>
    [
        .. view.History.Operations.Where(static o => o.Command is "FLUSHALL" or "FLUSHDB")
            .SelectMany(flush => Enumerable.Repeat(flush, view.Plan.Groups > 1 ? RepeatedFlushes : 1)),
    ];

    // Transfers of unknown outcome would make the search too expensive. The model has no deadlines of hashes.
    private static string? OmissionOf(string key) =>
        key.StartsWith(MultiKeyCommands.Account, StringComparison.Ordinal) ? "accounts"
        : RenewalCommands.Uses(key) ? "renewed hashes"
        : ElementCalls.OmissionOf(key);

    private static IEnumerable<KeyCall> CallsOf(ClientOperation operation) =>
        IsOnHash(operation.Arguments) ? KeyCall.OfFields(operation) : KeyCall.Of(operation);

    private static bool IsOnHash(string[] command) =>
        command is [_, var key, ..] && key.StartsWith("hash:", StringComparison.Ordinal);
}
