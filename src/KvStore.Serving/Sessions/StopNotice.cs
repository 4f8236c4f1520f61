namespace KvStore.Serving.Sessions;

/// <summary>How a client learns that its node stops.</summary>
public enum StopNotice
{
    /// <summary>It is served until its connection is closed, since it would pass an error on.</summary>
    Close,

    /// <summary>It gets MOVED, which clients of Redis Cluster follow.</summary>
    Redirection,

    /// <summary>It gets LOADING. KvStore.Client repeats a write after that, but not after a lost connection.</summary>
    Refusal,
}

/// <summary>Chooses the <see cref="StopNotice"/>.</summary>
public static class StopNotices
{
    /// <summary>The notice that a connection's client acts on.</summary>
    public static StopNotice For(ClientSession session, bool isClusterMode)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (IsOwnClient(session))
            return StopNotice.Refusal;
        return isClusterMode && !session.WantsForwarding ? StopNotice.Redirection : StopNotice.Close;
    }

    // KvStore.Client and kv send no library name yet, so their greetings identify them. A node of 0.8.0 takes a client
    // with any name for a foreign one, so they can send theirs only when they need not work with that release.
    private static bool IsOwnClient(ClientSession session)
    {
        if (session.LibraryName.Length > 0)
            return session.LibraryName == "KvStore.Client";
        return session.WantsForwarding || session is { RespVersion: 3, HasPinged: true };
    }
}
