namespace KvStore.Engine.Wire;

/// <summary>The bytes that half-arrived messages of all connections may hold. Any thread.</summary>
internal sealed class ReassemblyBudget(long maxBytes)
{
    private long _held;

    internal long HeldBytes => Interlocked.Read(ref _held);

    internal bool TryClaim(int bytes)
    {
        if (Interlocked.Add(ref _held, bytes) <= maxBytes)
            return true;
        Interlocked.Add(ref _held, -bytes);
        return false;
    }

    internal void Release(int bytes) => Interlocked.Add(ref _held, -bytes);
}
