using KvStore.Core.Flow;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Counts the bytes that a node holds for its clients: <c>kv.limits.buffers</c>. Each use has its own credit, since
/// input that filled the budget would stop the replies that free it. The first 64 KiB of a buffer are not counted, so
/// light clients do not wait. Any thread, unless a member says otherwise.
/// </summary>
public sealed class MemoryBudget
{
    /// <summary>The reason of its waits.</summary>
    public const string Reason = "memory";

    /// <summary>For how long others wait for the memory of a client that has stalled.</summary>
    public const int PatienceSeconds = 5;

    /// <summary>A reply that is sent to another node is copied this often.</summary>
    private const int Copies = 3;

    /// <summary>A query leaves about as much garbage as it keeps.</summary>
    private const int CopiesOfQuery = 2;

    /// <summary>A larger heap is collected in the background, because the pause would be long.</summary>
    private const long SmallHeapBytes = 64 << 20;

    /// <summary>Light clients and peers wait this long for each burst.</summary>
    private const long BurstMs = 20;

    private readonly List<Func<long>> _gauges = [];
    private readonly long _heapLimitBytes;
    private long _pushBytes;
    private long _garbageBytes;
    private long _sampledBytes;
    private long _burstBeganMs;

    /// <summary>Creates the credits.</summary>
    /// <param name="limitBytes">The budget.</param>
    /// <param name="heapLimitBytes">The size at which the heap would end the process.</param>
    /// <param name="requestBytes">The share of large requests.</param>
    public MemoryBudget(
        long limitBytes = long.MaxValue, long heapLimitBytes = long.MaxValue, long requestBytes = long.MaxValue / 8)
    {
        (LimitBytes, _heapLimitBytes) = (limitBytes, heapLimitBytes);
        DangerBytes = Math.Max(limitBytes, heapLimitBytes / 4);
        // A slow reader keeps the overdraft only until the next tick.
        Replies = new(Reason, limitBytes / 2) { PatienceMs = 0, CeilingBytes = DangerBytes };
        Replies.Parts.Add(Burst);
        Input = new(Reason, limitBytes / 4);
        Requests = new(Reason, requestBytes);
        Bodies = new(Reason, limitBytes / 8) { PatienceMs = PatienceSeconds * 1000 };
        (Requests.Freed, Bodies.Freed) = (() => GrantAll(Requests), () => GrantAll(Bodies));
    }

    /// <summary>The budget.</summary>
    public long LimitBytes { get; }

    /// <summary>Long replies. The store grants them, so its owner sets <see cref="Credit.Freed"/>.</summary>
    public MemoryCredit Replies { get; }

    /// <summary>Input that awaits execution. One pipeline may exceed it.</summary>
    public MemoryCredit Input { get; }

    /// <summary>Large requests and transactions.</summary>
    public MemoryCredit Requests { get; }

    /// <summary>The bodies of HTTP requests and responses. Each also needs <see cref="Requests"/>.</summary>
    public MemoryCredit Bodies { get; }

    /// <summary>
    /// The long replies between two polls of the sockets. Fast readers never fill the budget, but take all the time.
    /// The largest burst is about 5 ms of copying and sending on an idle machine.
    /// </summary>
    public BacklogCredit Burst { get; } = new(Reason, 8 << 20) { LeastBytes = 1 << 20, IsAwaited = false };

    /// <summary>The bytes that are held or reserved.</summary>
    public long UsedBytes => ConnectionBytes + Volatile.Read(ref _sampledBytes);

    /// <summary>The clients that wait for room.</summary>
    public int Waiting => Replies.Waiting + Requests.Waiting + Bodies.Waiting;

    /// <summary>True if reads wait for memory that only the end of a stalled client would free.</summary>
    public bool NeedsRepliesBack => Replies.Waiting > 0 && Replies.UsedBytes >= DangerBytes;

    /// <summary>The input of the one pipeline that may exceed its share.</summary>
    public long PipelineBytes => LimitBytes / 2;

    /// <summary>Returns the longest request that the node has the memory to receive.</summary>
    public Func<long> LongestRequestBytes { get; internal set; } = static () => long.MaxValue;

    /// <summary>Returns the replies that wait in links to other nodes. Used on the store's turn.</summary>
    internal Func<long> LinkBytes { get; set; } = static () => 0;

    /// <summary>Returns the memory that the node has for the running command. Used on the store's turn.</summary>
    internal Func<long> RoomBytes { get; set; } = static () => long.MaxValue;

    /// <summary>Returns whether some values are only on the disk. Used on the store's turn.</summary>
    internal Func<bool> HasColdValues { get; set; } = static () => false;

    /// <summary>Returns the bytes that running search queries hold.</summary>
    internal Func<long> QueryBytes { get; set; } = static () => 0;

    /// <summary>More replies, or pushes, endanger the heap. A small budget alone disconnects nobody.</summary>
    internal long DangerBytes { get; }

    /// <summary>The heap for stages. Publishing one takes some more copies of it, for the log and the peers.</summary>
    internal long StageBytes => _heapLimitBytes / 8;

    /// <summary>A stage that fits into memory with those copies, even if the data is at its ceiling.</summary>
    internal long AdvisedStageBytes => StageBytes / Copies;

    /// <summary>The room for the keys that are deleted during a restore.</summary>
    internal long CollectedKeysBytes => _heapLimitBytes / 16;

    /// <summary>The memory for what a read in slices gathers, and for its reply.</summary>
    internal long ResultBytes => Math.Min(_heapLimitBytes / 2, RoomBytes());

    /// <summary>The memory that the data leaves, as far as the heap may take it.</summary>
    internal long FreeBytes => Math.Min(_heapLimitBytes, RoomBytes());

    internal long PushBytes => Volatile.Read(ref _pushBytes);

    private long ConnectionBytes =>
        Replies.UsedBytes + PushBytes + Requests.UsedBytes + Input.UsedBytes + Bodies.UsedBytes;

    /// <summary>Samples the gauges, and takes overdrafts from slow clients. Call it on the store's turn.</summary>
    public void Tick(long passedMs)
    {
        Volatile.Write(ref _sampledBytes, LinkBytes() + _gauges.Sum(static gauge => gauge()));
        Replies.Tick(passedMs);
        Bodies.Tick(passedMs);
    }

    /// <summary>True once for each burst. Call <see cref="EndBurst"/> when the other clients were served.</summary>
    public bool TryBeginBurst(long nowMs)
    {
        if (Burst.IsAwaited || Burst.UsedBytes == 0)
            return false;
        (Burst.IsAwaited, _burstBeganMs) = (true, nowMs);
        return true;
    }

    /// <summary>Lets long replies go on, and sizes the next burst.</summary>
    public void EndBurst(long nowMs)
    {
        var (bytes, tookMs) = (Burst.UsedBytes, nowMs - _burstBeganMs);
        // A small burst is too short to time.
        if (bytes >= Burst.LimitBytes || tookMs > BurstMs)
            Burst.Follow(bytes, tookMs, BurstMs);
        Burst.Add(-bytes);
        Burst.IsAwaited = false;
    }

    /// <summary>Counts memory that waiting would not free, at each tick. Call it on the store's turn.</summary>
    internal void AddGauge(Func<long> bytes) => _gauges.Add(bytes);

    internal void AddPushes(long bytes) => Interlocked.Add(ref _pushBytes, bytes);

    /// <summary>Whether a long reply must queue. Its own bytes do not count, so one can always proceed.</summary>
    internal bool IsShort(long ownBytes) =>
        Replies.Waiting > 0 || Burst.IsFull || Replies.UsedBytes - ownBytes >= Replies.LimitBytes;

    /// <summary>The last resort for replies that do not queue. Direct ones leave room for the others.</summary>
    internal bool FitsHeap(long bytes, long ownBytes, bool isDirect) =>
        ConnectionBytes - ownBytes + LinkBytes() <= Math.Max(
            isDirect ? (_heapLimitBytes / 2) - bytes : _heapLimitBytes - (Copies * bytes), _heapLimitBytes / 4);

    /// <summary>The part of <see cref="ResultBytes"/> that the other connections leave.</summary>
    internal long ResultBytesBeside(long ownBytes) => ResultBytes - BytesBeside(ownBytes);

    internal void AddGarbage(long bytes) => Interlocked.Add(ref _garbageBytes, bytes);

    /// <summary>
    /// Whether the other connections leave room for a long reply. If the buffers of earlier ones are in its way, it
    /// frees them: the collector cannot see the data, so it would wait until the node is killed.
    /// </summary>
    internal bool TryMakeRoom(long bytes, long ownBytes)
    {
        var spareBytes = FreeBytes - BytesBeside(ownBytes) - bytes;
        if (spareBytes < 0)
            return false;
        if (Volatile.Read(ref _garbageBytes) > spareBytes)
            Collect();
        return true;
    }

    /// <summary>The memory for what all search queries keep. The data always leaves its minimum free.</summary>
    /// <param name="heldBytes">The indexes and cursors, which are on the heap.</param>
    internal long RoomForQueries(long heldBytes) =>
        Math.Max((FreeBytes - ConnectionBytes - LinkBytes() - heldBytes) / CopiesOfQuery, _heapLimitBytes / 8);

    private static void GrantAll(Credit credit)
    {
        while (credit.TryGrant())
            continue;
    }

    private void Collect()
    {
        Volatile.Write(ref _garbageBytes, 0);
        // The pause depends on the small objects, such as those of search indexes.
        var oldest = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration];
        if (oldest.SizeAfterBytes - oldest.FragmentationAfterBytes <= SmallHeapBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        else
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    private long BytesBeside(long ownBytes) =>
        ConnectionBytes + LinkBytes() + (CopiesOfQuery * QueryBytes()) - ownBytes;
}
