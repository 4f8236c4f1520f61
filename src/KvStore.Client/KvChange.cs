namespace KvStore.Client;

/// <summary>The kinds of <see cref="KvChange"/>.</summary>
public enum KvChangeKind
{
    /// <summary>Forget all keys: a list of the existing ones follows.</summary>
    Reset,

    /// <summary>The key exists, and is new or may have changed.</summary>
    Changed,

    /// <summary>The key does not exist.</summary>
    Deleted,

    /// <summary>The list is complete, and changes follow.</summary>
    Listed,

    /// <summary>Only the cursor has changed. Store it, because the history of an older one expires.</summary>
    Progress,
}

/// <summary>An event of <see cref="KvClient.WatchAsync"/>.</summary>
public sealed class KvChange
{
    internal KvChange(KvChangeKind kind, string cursor) => (Kind, Cursor) = (kind, cursor);

    /// <summary>The kind of event.</summary>
    public KvChangeKind Kind { get; }

    /// <summary>The key; null unless one was changed or deleted.</summary>
    public KvValue Key { get; internal init; }

    /// <summary>The version of the key's newest stored write; 0 if a deletion is no longer stored.</summary>
    public long Version { get; internal init; }

    /// <summary>The key's deadline, if it has one. No event is sent when it passes.</summary>
    public DateTimeOffset? ExpiresAt { get; internal init; }

    /// <summary>Resumes the watch after this event has been handled. Some events may then be repeated.</summary>
    public string Cursor { get; }
}
