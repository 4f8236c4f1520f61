namespace KvStore.Serving.Sessions;

/// <summary>The commands that a client sends again after it has resumed, one at a time.</summary>
/// <param name="entries">For the first ones, which have run, the entries of a <see cref="ReplyJournal"/>.</param>
/// <param name="count">How many commands there are.</param>
/// <param name="isKnown">False if any of them may have run.</param>
internal sealed class Replay(byte[] entries, long count, bool isKnown)
{
    private int _at;

    /// <summary>How many are left, with the current one.</summary>
    public long Count { get; private set; } = count;

    public bool IsKnown => isKnown;

    /// <summary>For how long the current command has waited on earlier connections.</summary>
    public long WaitedMs { get; set; }

    /// <summary>True if the current command has run.</summary>
    public bool HasKeptReplies => _at < entries.Length;

    /// <summary>The entry of the current command; null if it has none.</summary>
    public KeptAs? Read(out ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> rest = entries.AsSpan(_at);
        bytes = default;
        return rest.IsEmpty ? null : ReplyJournal.Read(ref rest, out bytes);
    }

    /// <summary>False after the last.</summary>
    public bool MoveNext()
    {
        if (Read(out var bytes) is not null)
            _at += sizeof(int) + bytes.Length;
        WaitedMs = 0;
        return --Count > 0;
    }
}
