namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws the rounds of clients that pass data on under a lock. One takes a new lock, and then writes and unlocks in one
/// pipeline. Others try to take that lock, and read. The two keys are often in different groups.
/// </summary>
internal sealed class LockCommands(Ingredients of)
{
    public const string Lock = "lock:";
    public const string Data = "guarded:";

    private long _locks;

    public Round DrawRound()
    {
        var isWriter = _locks == 0 || of.Below(4) == 0;
        var number = Ingredients.Text(isWriter ? ++_locks : _locks);
        string[][] next = isWriter
            ? [["SET", Data + number, of.Value()], ["DEL", Lock + number]]
            : [["GET", Data + number]];
        return new(
            RoundKind.Pipeline, [["SET", Lock + number, of.Value(), "NX"]], Next: new(RoundKind.Pipeline, next));
    }
}
