namespace KvStore.Protocol.Resp;

/// <summary>
/// What one request may cost. Each limit bounds memory that a client could otherwise make the node hold; what
/// exceeds one is answered with an error that names the setting (<c>kv.limits.*</c>), and skipped as it arrives.
/// </summary>
public sealed record RequestLimits
{
    /// <summary>
    /// The protocol's own bound on one argument; beyond it the stream cannot be trusted, as in Redis.
    /// </summary>
    public const long MaxBulkBytes = 512L * 1024 * 1024;

    /// <summary>
    /// Commands in one batch: enough to amortise a turn, few enough that other connections get theirs.
    /// </summary>
    public const int MaxCommandsPerBatch = 1024;

    /// <summary>
    /// The longest key that any node can be configured to accept. Each node holds the keys of all, so that it reads
    /// those that it would not write itself.
    /// </summary>
    public const int LongestKeyBytes = 1 << 20;

    /// <summary>Longer requests and transactions take turns for memory.</summary>
    public const int LargeRequestBytes = 1 << 20;

    /// <summary>The parser and the batch each keep 8 bytes for an argument, even an empty one.</summary>
    private const int ArgumentOverheadBytes = 16;

    /// <summary>Limits within which a request fits into one frame between nodes.</summary>
    public static RequestLimits Default { get; } = new();

    /// <summary><c>kv.limits.key</c>: the longest key.</summary>
    public int MaxKeyBytes { get; init; } = 64 * 1024;

    /// <summary><c>kv.limits.value</c>: the longest value or other argument.</summary>
    public int MaxValueBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The longest string that writes in place may make. No message carries it whole, so only a
    /// <see cref="MaxValueBytes"/> that was set below 8 MiB bounds it.
    /// </summary>
    public int MaxStringBytes => MaxValueBytes < Default.MaxValueBytes ? MaxValueBytes : (int)MaxBulkBytes;

    /// <summary><c>kv.limits.request</c>: the longest request as it stands on the wire, framing included.</summary>
    public int MaxRequestBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Arguments in one request; each costs 8 bytes of bookkeeping, even when it is empty.</summary>
    public int MaxArguments { get; init; } = 1024 * 1024;

    /// <summary>What a transaction may queue, as it is charged.</summary>
    public int MaxTransactionBytes { get; init; } = (16 * 1024 * 1024) - (192 * 1024);

    /// <summary><c>kv.limits.line</c>: the longest text line, without its newline.</summary>
    public int MaxLineBytes { get; init; } = 64 * 1024;

    /// <summary><c>kv.limits.reply</c>: the longest reply to one command (KEYS, MGET).</summary>
    public int MaxReplyBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>Where a batch pauses so that its output can be flushed; one reply may go beyond it.</summary>
    public int MaxOutputBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// Sets the longest value. Requests and replies get room for it, unless their limits are below the defaults, and a
    /// transaction may be as long as a request. The number of arguments follows that length too.
    /// </summary>
    public RequestLimits WithValueBytes(int valueBytes)
    {
        var requestBytes = MaxRequestBytes < Default.MaxRequestBytes
            ? MaxRequestBytes
            : Math.Max(MaxRequestBytes, valueBytes + (2 * LongestKeyBytes));
        return this with
        {
            MaxValueBytes = valueBytes,
            MaxRequestBytes = requestBytes,
            MaxArguments = MaxArguments < Default.MaxArguments
                ? MaxArguments
                : Math.Max(MaxArguments, requestBytes / ArgumentOverheadBytes),
            MaxTransactionBytes = Math.Max(MaxTransactionBytes, requestBytes),
            // A page of a backup may have several values.
            MaxReplyBytes = MaxReplyBytes < Default.MaxReplyBytes
                ? MaxReplyBytes
                : Math.Max(MaxReplyBytes, (int)Math.Min(4L * valueBytes, 2 * MaxBulkBytes)),
        };
    }
}
