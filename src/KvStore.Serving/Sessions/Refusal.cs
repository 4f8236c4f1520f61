namespace KvStore.Serving.Sessions;

/// <summary>What a user may not do.</summary>
public enum RefusalKind
{
    /// <summary>Execute the command.</summary>
    Command,

    /// <summary>Use a key as the command does.</summary>
    Key,

    /// <summary>Use a channel.</summary>
    Channel,

    /// <summary>Log in.</summary>
    Login,

    /// <summary>Use a database.</summary>
    Database,
}

/// <summary>Something that a user may not do.</summary>
/// <param name="Kind">What.</param>
/// <param name="Name">The command, the key, the channel or the database.</param>
public readonly record struct Refusal(RefusalKind Kind, byte[] Name)
{
    /// <summary>The index of the key or the channel among the arguments; otherwise 0.</summary>
    internal int Argument { get; init; }
}

/// <summary>One line of ACL LOG.</summary>
/// <param name="Refusal">What was refused.</param>
/// <param name="Context">What the command was a part of, in Redis's words.</param>
/// <param name="User">The user that was refused.</param>
public sealed record AccessLogEntry(Refusal Refusal, string Context, string User)
{
    /// <summary>How often, while it went on.</summary>
    public int Count { get; internal set; } = 1;

    /// <summary>Its number among the entries that this node has made.</summary>
    internal long Id { get; init; }

    /// <summary>When the first time was, in Unix milliseconds.</summary>
    internal long CreatedAtMs { get; init; }

    /// <summary>When the last time was, in Unix milliseconds.</summary>
    public long AtMs { get; internal set; }

    /// <summary>The connection that tried it last.</summary>
    public string Client { get; internal set; } = "";
}
