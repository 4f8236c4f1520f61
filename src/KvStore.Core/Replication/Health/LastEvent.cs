namespace KvStore.Core.Replication.Health;

/// <summary>
/// The time since something last happened. It counts running time, which leaves out this replica's own pauses.
/// </summary>
internal sealed class LastEvent(ReplicaContext context)
{
    private long? _atMs;

    /// <summary>How long ago it happened; <see cref="long.MaxValue"/> if it never has.</summary>
    public long AgeMs => context.RunningMs - _atMs ?? long.MaxValue;

    /// <summary>Whether it happened less than <paramref name="limitMs"/> ago.</summary>
    public bool IsWithin(long limitMs) => AgeMs < limitMs;

    /// <summary>Notes that it happens now.</summary>
    public void Note() => _atMs = context.RunningMs;

    /// <summary>Makes it more recent by <paramref name="ms"/>, unless it has never happened.</summary>
    public void Excuse(long ms) => _atMs += ms;
}
