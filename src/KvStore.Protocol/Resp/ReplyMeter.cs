namespace KvStore.Protocol.Resp;

/// <summary>
/// Refuses a reply of many values before it is built, when it would exceed <c>kv.limits.reply</c>. A short reply is
/// written in one pass. Once a reply is long, its remaining values are only measured, and if it fits, the command
/// writes it again from the start:
/// <code>
/// var meter = default(ReplyMeter);
/// do { reply.Array(n); … meter.Bulk(reply, value); … } while (meter.Restart(reply));
/// </code>
/// Sizes are lower bounds, so a reply that fits is never refused. The buffer still enforces the limit itself.
/// </summary>
public struct ReplyMeter
{
    // So much of the limit may be written in vain: 4 MB by default.
    private const int UnmeasuredShare = 64;

    private long _bytes;
    private bool _hasSkipped;

    /// <summary>A meter that writes every value, for a reply that is bounded otherwise.</summary>
    public static ReplyMeter Unmeasured => new() { IsSecondPass = true };

    /// <summary>True once the reply was found to fit and is being written again.</summary>
    public bool IsSecondPass { get; private set; }

    /// <summary>A lower bound of the size of a byte string in a reply.</summary>
    public static long SizeOf(ReplyWriter reply, int length)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return length + (reply.Format == ReplyFormat.Text ? 1L : "$0\r\n\r\n".Length);
    }

    /// <summary>Counts bytes of the reply; true when the caller is to write them.</summary>
    /// <exception cref="ReplyTooLongException">The reply has become too long.</exception>
    public bool Add(ReplyWriter reply, long bytes)
    {
        ArgumentNullException.ThrowIfNull(reply);
        _bytes += bytes;
        if (IsSecondPass || _bytes <= reply.MaxBytes / UnmeasuredShare)
            return true;
        reply.ThrowIfTooLong(_bytes);
        _hasSkipped = true;
        return false;
    }

    /// <summary>Counts a byte string, and writes it unless the reply is only being measured.</summary>
    /// <exception cref="ReplyTooLongException">The reply has become too long.</exception>
    public void Bulk(ReplyWriter reply, ReadOnlySpan<byte> value)
    {
        if (Add(reply, SizeOf(reply, value.Length)))
            reply.Bulk(value);
    }

    /// <summary>Ends a pass. True when values were skipped: the reply is rolled back, to be written again.</summary>
    public bool Restart(ReplyWriter reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        if (!_hasSkipped)
            return false;
        (_hasSkipped, IsSecondPass) = (false, true);
        reply.Rollback();
        return true;
    }
}
