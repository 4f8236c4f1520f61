using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Flow control: bounds the bytes of this replica's mutations and commits that its healthy peers have not applied. As
/// in TCP's BBR, the window follows the measured rate of delivery. The log and the indexes have fixed bounds. The owner
/// holds its writers while any of them is behind.
/// </summary>
/// <remarks>No safety rule depends on it. A peer that is not waited for catches up by backfill.</remarks>
public sealed class WriteWindow
{
    /// <summary>A write is light if the smallest window has room for this many like it.</summary>
    public const int LightWrites = 32;

    /// <summary>The largest window is this many of the smallest.</summary>
    private const int Range = 64;

    /// <summary>A request's head and a few short commands, which are light however small the window is.</summary>
    private const int ShortRequestBytes = 512;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;

    // The places at which acknowledgements were asked for. The window, and the patience with a peer, bound them.
    private readonly Queue<Mark> _marks = new();
    private Mark _applied;
    private long _sentBytes;
    private long _markedBytes;
    private long? _fullAtMs;

    // By how much the lower levels have written more than the rounds, within a window either way.
    private long _owedBytes;

    // What light requests have added to a full window since the last tick.
    private long _passedBytes;

    internal WriteWindow(ReplicaContext context, Peers peers)
    {
        (_context, _peers) = (context, peers);
        LimitBytes = DeliveryRate.Growth * LeastBytes;
        // One half is written while the other is synced.
        Log = new(context, "(log)", 2 * context.Settings.WriteWindowBytes);
        Indexes = new(context, "(indexes)", context.Settings.WriteWindowBytes);
        Vote = new(context, "(vote)", limitBytes: 1);
    }

    /// <summary>
    /// Behind while a round waits for this voter to get the leader's mutations. Voters that are too far behind to be
    /// waited for could otherwise keep each other there, and so stop all commits.
    /// </summary>
    internal LocalConsumer Vote { get; }

    /// <summary>The log, whose backlog is what it has not synced.</summary>
    public LocalConsumer Log { get; }

    /// <summary>The search indexes, whose backlog is the keys that they have not read.</summary>
    public LocalConsumer Indexes { get; }

    /// <summary>The size of the window.</summary>
    public long LimitBytes { get; private set; }

    /// <summary>True while writers should wait.</summary>
    public bool IsFull => AwaitsPeers || AwaitsThisNode;

    /// <summary>Counted by the owner: the batches that have had to wait.</summary>
    public long Waits { get; set; }

    /// <summary>The smallest window.</summary>
    public long LeastBytes => _context.Settings.WriteWindowBytes / Range;

    /// <summary>True while writers explain the backlog. One beyond the smallest window is a sick link's.</summary>
    public bool IsSaturated => _context.RunningMs - _fullAtMs < _context.Times.TimeoutMs && LimitBytes > LeastBytes;

    /// <summary>The names of the peers that keep the window full.</summary>
    public IEnumerable<string> AwaitedPeers => AwaitsPeers && _marks.TryPeek(out var mark)
        ? _peers.All.Where(peer => IsAwaited(peer, mark)).Select(static peer => peer.Name)
        : [];

    /// <summary>The names of all that keep it full: those peers, and the parts of this node.</summary>
    public IEnumerable<string> Awaited =>
        AwaitedPeers.Concat(new[] { Log, Indexes, Vote }.Where(static c => c.IsAwaited).Select(static c => c.Name));

    internal bool AwaitsThisNode => Log.IsAwaited || Indexes.IsAwaited || Vote.IsAwaited;

    private bool AwaitsPeers => _sentBytes - _applied.EndBytes >= LimitBytes;

    /// <summary>Whether a request of this size for a round may use the reserve.</summary>
    public bool IsLight(long bytes) => bytes <= Math.Max(LeastBytes / LightWrites, ShortRequestBytes);

    /// <summary>
    /// Whether a write may join a round of consensus. Writers at the lower levels fill the window as soon as it opens,
    /// so rounds may add as much as those have.
    /// </summary>
    public bool AdmitsToRound(long bytes) =>
        !IsFull || (IsLight(bytes) && _passedBytes < LeastBytes) || _owedBytes > 0;

    /// <summary>Renews the reserve, and gives up on the peers that have been waited for long enough.</summary>
    internal void Tick()
    {
        _passedBytes = 0;
        Advance();
    }

    /// <summary>Counts a published message. Returns true if the peers should acknowledge it at once.</summary>
    internal bool Add(Mutations message)
    {
        var (length, isCommit) = (message.Records.Length, message.Origin != _context.Identity.Incarnation);
        _passedBytes += isCommit && IsFull ? Math.Max(length - Math.Max(_owedBytes, 0), 0) : 0;
        _owedBytes = Math.Clamp(_owedBytes + (isCommit ? -length : length), -LimitBytes, LimitBytes);
        _sentBytes += length;
        _fullAtMs = AwaitsPeers ? _context.RunningMs : _fullAtMs;
        if (_sentBytes - _markedBytes < Math.Min(LimitBytes / 4, LeastBytes))
            return false;
        _marks.Enqueue(new(message.Origin, message.Last, _markedBytes = _sentBytes, _applied.EndBytes, NowMs));
        Advance();
        return true;
    }

    /// <summary>Moves the window as far as the acknowledgements and the peers' health allow.</summary>
    internal void Advance()
    {
        while (_marks.TryPeek(out var mark) && !_peers.All.Any(peer => IsAwaited(peer, mark)))
        {
            _applied = _marks.Dequeue();
            var allowedMs = _peers.All.Max(static p => (long?)p.Health.FlightMs) ?? _context.Times.BacklogMs;
            var deliveredBytes = mark.EndBytes - mark.AppliedBytes;
            var bytes = DeliveryRate.NextLimit(LimitBytes, deliveredBytes, NowMs - mark.SentMs, allowedMs);
            LimitBytes = Math.Clamp(bytes, LeastBytes, _context.Settings.WriteWindowBytes);
        }
    }

    /// <summary>The numbers begin again, under a new incarnation.</summary>
    internal void Clear()
    {
        _marks.Clear();
        (_applied, _sentBytes, _markedBytes) = (default, 0, 0);
    }

    private long NowMs => _context.RunningMs + _context.SinceTickMs;

    // One that the window has passed may need minutes of anti-entropy, so it counts again only when it has caught up.
    private bool IsAwaited(Peer peer, Mark mark) =>
        !HasReached(peer, mark) && HasReached(peer, _applied)
        && _peers.IsLive(peer) && peer.Health.State == HealthState.Healthy
        && NowMs - mark.SentMs < _context.Times.PatienceMs;

    private bool HasReached(Peer peer, Mark mark) => mark.Origin == _context.Identity.Incarnation
        ? peer.Acknowledged >= mark.Number
        : peer.Vector[mark.Origin].Number >= mark.Number
            || (peer.LastReport.Origin == mark.Origin && peer.LastReport.Applied >= mark.Number);

    /// <summary>A place in the stream of mutations.</summary>
    /// <param name="Origin">The origin of the last mutation before it.</param>
    /// <param name="Number">That mutation's number.</param>
    /// <param name="EndBytes">All bytes up to there.</param>
    /// <param name="AppliedBytes">Those that the peers had applied when it was sent.</param>
    /// <param name="SentMs">The running time then.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Mark(
        IncarnationId Origin, long Number, long EndBytes, long AppliedBytes, long SentMs);
}
