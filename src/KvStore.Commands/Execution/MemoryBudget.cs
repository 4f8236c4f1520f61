namespace KvStore.Commands.Execution;

/// <summary>
/// Counts the bytes that a node holds for its clients: <c>kv.limits.buffers</c>. Each use has its own share, since
/// input that filled the budget would stop the replies that free it. The first 64 KiB of a buffer are not counted, so
/// light clients do not wait. Any thread, unless a member says otherwise.
/// </summary>
/// <param name="limitBytes">The budget.</param>
/// <param name="heapLimitBytes">The size at which the heap would end the process.</param>
public sealed class MemoryBudget(long limitBytes = long.MaxValue, long heapLimitBytes = long.MaxValue)
{
    /// <summary>A reply that is sent to another node is copied this often.</summary>
    private const int Copies = 3;

    private readonly List<Func<long>> _gauges = [];
    private long _replyBytes;
    private long _requestBytes;
    private long _inputBytes;
    private long _pushBytes;
    private long _sampledBytes;
    private int _waitingReplies;
    private bool _isOverdrawn;

    /// <summary>The budget.</summary>
    public long LimitBytes => limitBytes;

    /// <summary>The bytes that are held or reserved.</summary>
    public long UsedBytes => ConnectionBytes + Volatile.Read(ref _sampledBytes);

    /// <summary>The connections that wait for room for a reply.</summary>
    public int WaitingReplies => Volatile.Read(ref _waitingReplies);

    /// <summary>True if reads wait for memory that only the end of a stalled client would free.</summary>
    public bool NeedsRepliesBack => WaitingReplies > 0 && IsExhausted;

    /// <summary>True if the input that awaits execution has filled its share.</summary>
    public bool IsInputShort => Volatile.Read(ref _inputBytes) >= limitBytes / 4;

    /// <summary>The input of the one pipeline that may exceed that share.</summary>
    public long PipelineBytes => limitBytes / 2;

    /// <summary>The long replies since the other connections were last served.</summary>
    public ReplyBurst Burst { get; } = new();

    /// <summary>Has the store look at its suspended batches. Set before the first batch runs.</summary>
    public Action? WakeStore { get; set; }

    /// <summary>Returns the replies that wait in links to other nodes. Used on the store's turn.</summary>
    internal Func<long> LinkBytes { get; set; } = static () => 0;

    /// <summary>The last claim that went beyond the share, which the next awaits. Used on the store's turn.</summary>
    internal ReplyClaim? PassHolder { get; set; }

    internal bool HasRoomForReply => ReplyBytes < ReplyShareBytes;

    /// <summary>More replies, or pushes, endanger the heap. A small budget alone disconnects nobody.</summary>
    internal long DangerBytes { get; } = Math.Max(limitBytes, heapLimitBytes / 4);

    /// <summary>The heap for stages. Publishing one takes some more copies of it, for the log and the peers.</summary>
    internal long StageBytes => heapLimitBytes / 8;

    internal bool IsExhausted => ReplyBytes >= DangerBytes;

    internal long PushBytes => Volatile.Read(ref _pushBytes);

    private long ConnectionBytes =>
        ReplyBytes + PushBytes + Volatile.Read(ref _requestBytes) + Volatile.Read(ref _inputBytes);

    private long ReplyShareBytes => limitBytes / 2;

    private long ReplyBytes => Volatile.Read(ref _replyBytes);

    /// <summary>Samples the gauges, and takes the pass from a slow reader. Call it on the store's turn.</summary>
    public void Tick()
    {
        Volatile.Write(ref _sampledBytes, LinkBytes() + _gauges.Sum(static gauge => gauge()));
        if (!IsExhausted)
            PassHolder = null;
    }

    /// <summary>Counts more bytes of large requests, or fewer.</summary>
    public void AddRequests(long bytes) => Interlocked.Add(ref _requestBytes, bytes);

    /// <summary>Counts more bytes of other input, or fewer.</summary>
    public void AddInput(long bytes) => Interlocked.Add(ref _inputBytes, bytes);

    /// <summary>Counts more connections that wait for room for a reply, or fewer.</summary>
    public void AddWaitingReplies(int count) => Interlocked.Add(ref _waitingReplies, count);

    /// <summary>Lets one pipeline at a time exceed the share, so that incomplete ones cannot deadlock.</summary>
    public bool TryOverdraw() => !Interlocked.Exchange(ref _isOverdrawn, value: true);

    /// <summary>Lets the next pipeline exceed the share.</summary>
    public void EndOverdraft() => Volatile.Write(ref _isOverdrawn, value: false);

    /// <summary>Counts memory that waiting would not free, at each tick. Call it on the store's turn.</summary>
    internal void AddGauge(Func<long> bytes) => _gauges.Add(bytes);

    internal void AddPushes(long bytes) => Interlocked.Add(ref _pushBytes, bytes);

    internal void AddReplies(long bytes)
    {
        Interlocked.Add(ref _replyBytes, bytes);
        if (bytes > 0)
            Burst.Add(bytes);
        else if (WaitingReplies > 0)
            WakeStore?.Invoke();
    }

    /// <summary>Whether a long reply must queue. Its own bytes do not count, so one can always proceed.</summary>
    internal bool IsShort(long ownBytes) =>
        WaitingReplies > 0 || Burst.IsSpent || ReplyBytes - ownBytes >= ReplyShareBytes;

    /// <summary>The last resort for replies that do not queue. Direct ones leave room for the others.</summary>
    internal bool FitsHeap(long bytes, long ownBytes, bool isDirect) =>
        ConnectionBytes - ownBytes + LinkBytes()
        <= Math.Max(isDirect ? (heapLimitBytes / 2) - bytes : heapLimitBytes - (Copies * bytes), heapLimitBytes / 4);
}
