namespace KvStore.Serving.Sessions;

/// <summary>Which changes a tracking connection is notified of.</summary>
internal enum TrackingMode
{
    /// <summary>Changes of the keys that it has read.</summary>
    Default,

    /// <summary>OPTIN: only reads after <c>CLIENT CACHING YES</c> count.</summary>
    OptIn,

    /// <summary>OPTOUT: reads after <c>CLIENT CACHING NO</c> do not count.</summary>
    OptOut,

    /// <summary>BCAST: changes of all keys with one of its prefixes.</summary>
    Broadcast,
}

/// <summary>The options of <c>CLIENT TRACKING ON</c> for one connection. Used on the store's turn.</summary>
internal sealed class TrackingState
{
    private bool _isCachingUsed;

    public TrackingMode Mode { get; set; }

    /// <summary>Differs after each change of the options, so that sessions in other groups can follow.</summary>
    public long Version { get; set; }

    /// <summary>NOLOOP: the connection is not notified of its own writes.</summary>
    public bool SkipsOwnWrites { get; set; }

    /// <summary>For a peer's session with NOLOOP: the writes of its request so far; null for none.</summary>
    public VersionRuns? Written { get; set; }

    /// <summary>The id of the connection that receives the invalidations; 0 for this one.</summary>
    public long RedirectId { get; set; }

    /// <summary>True once an invalidation was lost because that connection had ended.</summary>
    public bool IsRedirectBroken { get; set; }

    /// <summary>True from CLIENT CACHING until the end of the next command or transaction.</summary>
    public bool HasCachingFlag { get; set; }

    public List<byte[]> Prefixes { get; } = [];

    /// <summary>Whether the keys that the current command reads go into the tracking table.</summary>
    public bool TracksReads => Mode switch
    {
        TrackingMode.Default => true,
        TrackingMode.OptIn => HasCachingFlag,
        TrackingMode.OptOut => !HasCachingFlag,
        _ => false,
    };

    /// <summary>Clears the flag of CLIENT CACHING if the previous command has used it up.</summary>
    /// <param name="isClientCommand">As in Redis, CLIENT subcommands do not use it up.</param>
    /// <param name="isInTransaction">Before MULTI, it covers the whole transaction.</param>
    public void BeginCommand(bool isClientCommand, bool isInTransaction)
    {
        if (_isCachingUsed && !isInTransaction)
            HasCachingFlag = false;
        _isCachingUsed = !isClientCommand;
    }
}
