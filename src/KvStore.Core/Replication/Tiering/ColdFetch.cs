namespace KvStore.Core.Replication.Tiering;

/// <summary>The cold values of one command or request, as <see cref="ColdTier.Fetch"/> has found them.</summary>
/// <param name="maxBytes">Those beyond this are not fetched, because the first would be dropped before their use.</param>
public struct ColdFetch(long maxBytes)
{
    /// <summary>How much more may be fetched.</summary>
    public long BytesLeft { get; internal set; } = maxBytes;

    /// <summary>True if they should not return to memory.</summary>
    public bool IsScan { get; init; }

    /// <summary>How many members of a key are looked at.</summary>
    public int MaxMembers { get; init; } = 8_192;

    /// <summary>True if there was any.</summary>
    public bool HasColdValues { get; internal set; }

    /// <summary>The last read that is not done; null if there is none.</summary>
    public Wait? Wait { get; internal set; }
}
