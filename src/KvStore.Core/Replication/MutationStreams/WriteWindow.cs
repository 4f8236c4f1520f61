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
    /// <summary>The largest window is this many of the smallest.</summary>
    private const int Range = 64;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;

    // The places at which acknowledgements were asked for. The window, and the patience with a peer, bound them.
    private readonly Queue<Mark> _marks = new();
    private Mark _applied;
    private long _sentBytes;
    private long _markedBytes;
    private long? _fullAtMs;

    internal WriteWindow(ReplicaContext context, Peers peers)
    {
        (_context, _peers) = (context, peers);
        var (mostBytes, leastBytes) = (context.Settings.WriteWindowBytes, context.Settings.WriteWindowBytes / Range);
        // One half is written while the other is synced.
        Log = PartOf("(log)", 2 * mostBytes);
        Indexes = PartOf("(indexes)", mostBytes);
        Vote = PartOf("(vote)", limitBytes: 1);
        Credit = new("writes", Credit.Growth * leastBytes)
        {
            LeastBytes = leastBytes,
            MostBytes = mostBytes,
            ReserveBytes = leastBytes,
            Consumers = () => AwaitedPeers,
            Parts = { Log, Indexes, Vote },
        };
    }

    /// <summary>
    /// Behind while a round waits for this voter to get the leader's mutations. Voters that are too far behind to be
    /// waited for could otherwise keep each other there, and so stop all commits.
    /// </summary>
    internal Credit Vote { get; }

    /// <summary>The log, whose backlog is what it has not synced.</summary>
    public Credit Log { get; }

    /// <summary>The search indexes, whose backlog is the keys that they have not read.</summary>
    public Credit Indexes { get; }

    /// <summary>The window, for which writers wait.</summary>
    public Credit Credit { get; }

    /// <summary>True while writers should wait.</summary>
    public bool IsFull => Credit.IsFull;

    /// <summary>For how long any credit waits for a healthy node that makes no progress.</summary>
    public long PatienceMs => _context.Times.PatienceMs;

    /// <summary>True while writers explain the backlog. One beyond the smallest window is a sick link's.</summary>
    public bool IsSaturated =>
        _context.RunningMs - _fullAtMs < _context.Times.TimeoutMs && Credit.LimitBytes > Credit.LeastBytes;

    /// <summary>The names of the peers that keep the window full.</summary>
    public IEnumerable<string> AwaitedPeers => Credit.IsSpent && _marks.TryPeek(out var mark)
        ? _peers.All.Where(peer => IsAwaited(peer, mark)).Select(static peer => peer.Name)
        : [];

    internal bool AwaitsThisNode => Log.IsFull || Indexes.IsFull || Vote.IsFull;

    /// <summary>Renews the reserve, and gives up on the peers that have been waited for long enough.</summary>
    internal void Tick()
    {
        foreach (var credit in Credit.Parts.Append(Credit))
            credit.Tick(_context.TickMs);
        Advance();
    }

    /// <summary>Counts a published message. Returns true if the peers should acknowledge it at once.</summary>
    internal bool Add(Mutations message)
    {
        _sentBytes += message.Records.Length;
        Credit.Report(_sentBytes - _applied.EndBytes);
        _fullAtMs = Credit.IsSpent ? _context.RunningMs : _fullAtMs;
        if (_sentBytes - _markedBytes < Math.Min(Credit.LimitBytes / 4, Credit.LeastBytes))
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
            Credit.Follow(mark.EndBytes - mark.AppliedBytes, NowMs - mark.SentMs, allowedMs);
            Credit.Report(_sentBytes - _applied.EndBytes);
        }
    }

    /// <summary>The numbers begin again, under a new incarnation.</summary>
    internal void Clear()
    {
        _marks.Clear();
        (_applied, _sentBytes, _markedBytes) = (default, 0, 0);
        Credit.Report(0);
    }

    private long NowMs => _context.RunningMs + _context.SinceTickMs;

    private Credit PartOf(string name, long limitBytes) =>
        new("writes", limitBytes) { PatienceMs = PatienceMs, Consumers = () => [name] };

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
