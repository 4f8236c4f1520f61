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

/// <summary>The rule for the errors of one watch, by their codes. The client and <c>kv watch</c> share it.</summary>
internal sealed class WatchErrors
{
    private string? _lastCode;

    /// <summary>Notes an answer that was no error, or the loss of a connection before one.</summary>
    public void Clear() => _lastCode = null;

    public WatchRemedy RemedyFor(string code)
    {
        var isRepeated = code == _lastCode;
        _lastCode = code;
        return code switch
        {
            "NOHISTORY" or "FLUSHED" => WatchRemedy.List,
            "TRYAGAIN" or "LOADING" or "CLUSTERDOWN" or "MISCONF" => WatchRemedy.Move,
            "TIMEOUT" or "BUSY" or "SESSIONLOST" => WatchRemedy.Repeat,
            // A node that stops, or cannot write its log, gives up its waiting commands with ERR. A wrong call gets it
            // every time.
            "ERR" when !isRepeated => WatchRemedy.Repeat,
            _ => WatchRemedy.None,
        };
    }
}
