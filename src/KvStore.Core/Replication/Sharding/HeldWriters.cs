using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The keys whose writers should wait, because they outrun a move. Each node holds its own clients, so no forwarded
/// command times out. No safety rule depends on it.
/// </summary>
public sealed class HeldWriters
{
    /// <summary>A hold ends this long after its last repeat, so a move that is stuck stops nobody.</summary>
    internal const long LeaseMs = 3_000;

    private readonly ReplicaContext _context;
    private readonly MapStore _store;
    private MoveHold? _hold;
    private long _untilMs;
    private byte[] _name = [];

    internal HeldWriters(ReplicaContext context, MapStore store) => (_context, _store) = (context, store);

    /// <summary>The hold that is in force; null if there is none.</summary>
    public MoveHold? Current => IsOfRunningMove && _context.RunningMs < _untilMs ? _hold : null;

    private bool IsOfRunningMove => _store.Map.Move is { DroppedBy: null } move && move.Attempt == _hold?.Attempt;

    /// <summary>Whether a command that writes and names this key should wait.</summary>
    public bool Holds(int database, ReadOnlySpan<byte> key)
    {
        if (Current is not { } hold || !_store.Map.Move!.Region.Contains(_store.Map.Pins.PlaceOf(database, key)))
            return false;
        return hold.HoldsAll || hold.Keys.Contains(MoveHold.HashOf(new StorageKey(database, key).In(ref _name)));
    }

    internal void OnHold(MoveHold hold) => (_hold, _untilMs) = (hold, _context.RunningMs + LeaseMs);
}
