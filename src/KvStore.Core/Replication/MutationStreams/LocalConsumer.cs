namespace KvStore.Core.Replication.MutationStreams;

/// <summary>A part of this node that takes in every mutation. Writers wait for it as for a peer.</summary>
public sealed class LocalConsumer
{
    private readonly ReplicaContext _context;
    private long? _behindSinceMs;

    internal LocalConsumer(ReplicaContext context, string name, long limitBytes) =>
        (_context, Name, LimitBytes) = (context, name, limitBytes);

    /// <summary>The backlog from which writers wait.</summary>
    public long LimitBytes { get; }

    /// <summary>True while writers wait for it. One that stays behind counts again once it has caught up.</summary>
    public bool IsAwaited => _behindSinceMs is { } sinceMs && _context.RunningMs - sinceMs < _context.Times.PatienceMs;

    internal string Name { get; }

    /// <summary>Records the bytes that it has yet to work off.</summary>
    public void Report(long backlogBytes) =>
        _behindSinceMs = backlogBytes < LimitBytes ? null : _behindSinceMs ?? _context.RunningMs;

    /// <summary>Keeps writers waiting for a consumer that is slow by nature, but has just made progress.</summary>
    public void RenewPatience() => _behindSinceMs = _behindSinceMs is null ? null : _context.RunningMs;
}
