using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Groups;

/// <summary>
/// Causality covers all groups: without faults, a client that takes a released lock reads the data that was written
/// before the release, through any node and at the default levels.
/// </summary>
internal sealed class LocksGuardTheirData(RunView view) : Invariant(view)
{
    private readonly Dictionary<string, ClientOperation> _firstGrants = new(StringComparer.Ordinal);
    private readonly Dictionary<int, ClientOperation> _lastOfClient = [];
    private readonly List<ClientOperation> _flushes = [];

    public override string Name => "locks guard their data";

    public override bool Applies => View.Plan.LockClients is not null;

    public override void OnCalled(ClientOperation operation)
    {
        if (operation.Command is "FLUSHDB" or "FLUSHALL" or "SWAPDB")
            _flushes.Add(operation);
    }

    public override void OnReturned(ClientOperation operation)
    {
        var taking = _lastOfClient.GetValueOrDefault(operation.Client);
        _lastOfClient[operation.Client] = operation;
        if (IsGrant(operation))
            _firstGrants.TryAdd(operation.Arguments[1], operation);
        if (operation is not { Outcome: Outcome.Ok, Arguments: ["GET", var key] }
            || !key.StartsWith(LockCommands.Data, StringComparison.Ordinal)
            || !IsGrant(taking!)
            || _firstGrants[taking!.Arguments[1]] is var first && (first.Return >= taking.Call || MayBeFlushed(first)))
            return;

        Checked();
        if (operation.Reply!.Bytes.IsEmpty)
            Fail($"{operation} missed the write before the unlock between {first} and {taking}");
    }

    private static bool IsGrant(ClientOperation operation) =>
        operation is { Outcome: Outcome.Ok, Reply.Bytes.IsEmpty: false, Arguments: ["SET", var key, _, "NX"] }
        && key.StartsWith(LockCommands.Lock, StringComparison.Ordinal);

    // A flush wins over the writes that are stamped before it arrives, by a clock that a restart has put ahead.
    private bool MayBeFlushed(ClientOperation first) =>
        _flushes.Exists(flush => !(flush.Return + TimeSpan.FromSeconds(2) < first.Call));
}
