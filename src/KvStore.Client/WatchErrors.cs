namespace KvStore.Client;

/// <summary>How a watch goes on after an error reply.</summary>
internal enum WatchRemedy
{
    /// <summary>It ends with the error.</summary>
    None,

    /// <summary>It forgets all keys, and begins again with cursor 0.</summary>
    List,

    /// <summary>It repeats the call.</summary>
    Repeat,

    /// <summary>It repeats the call, preferably at another node.</summary>
    Move,
}

/// <summary>The rule for the errors of a watch. The client and <c>kv watch</c> share it.</summary>
internal static class WatchErrors
{
    public static WatchRemedy RemedyFor(KvErrorException error) => error.Code switch
    {
        "NOHISTORY" or "FLUSHED" => WatchRemedy.List,
        "TRYAGAIN" or "LOADING" or "CLUSTERDOWN" or "MISCONF" or "READONLY" => WatchRemedy.Move,
        "TIMEOUT" or "BUSY" or "SESSIONLOST" => WatchRemedy.Repeat,
        // A node that stops, or cannot write its log, gives up its waiting commands with no code of its own.
        "ERR" when error.Message.Contains("may or may not have been applied", StringComparison.Ordinal) =>
            WatchRemedy.Move,
        _ => WatchRemedy.None,
    };
}
