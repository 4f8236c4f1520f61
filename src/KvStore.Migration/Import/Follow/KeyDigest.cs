namespace KvStore.Migration.Import.Follow;

/// <summary>A key's contents, in a form that does not depend on the server or its encoding.</summary>
/// <param name="Type">Its type, if that is one which inexact writes produce.</param>
/// <param name="ExpiresAtMs">Null if it does not expire.</param>
internal sealed record KeyDigest(InexactTypes Type, long? ExpiresAtMs)
{
    /// <summary>The sum of the hashes of its parts that have no deadline of their own.</summary>
    public UInt128 Sum { get; set; }

    /// <summary>They are kept apart, because they may expire between the reads of the two servers.</summary>
    public List<(long DeadlineMs, UInt128 Hash)> ExpiringFields { get; } = [];

    /// <summary>The contents that are left at a time; null for none.</summary>
    public (UInt128 Sum, long? ExpiresAtMs)? At(long nowMs)
    {
        var sum = Sum;
        foreach (var (deadlineMs, hash) in ExpiringFields)
            sum += deadlineMs > nowMs ? hash : 0;
        return ExpiresAtMs <= nowMs || sum == 0 ? null : (sum, ExpiresAtMs);
    }
}
