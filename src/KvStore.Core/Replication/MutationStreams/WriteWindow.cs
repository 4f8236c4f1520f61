using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Flow control: bounds the bytes of this replica's mutations and commits that its healthy peers have not applied. As
/// in TCP's BBR, the window follows the measured rate of delivery. The log and the indexes have fixed bounds. The owner
/// holds its writers while any of them is behind. Sliced work has a much smaller window, of two slices, because a read
/// at a follower waits behind all that is in flight.
/// </summary>
/// <remarks>No safety rule depends on it. A peer that is not waited for catches up by backfill.</remarks>
public sealed class WriteWindow
{
    /// <summary>The largest window is this many of the smallest.</summary>
    private const int Range = 64;

    /// <summary>The peers apply one slice while this replica writes the next.</summary>
    private const int SlicesInFlight = 2;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;

    // The places at which acknowledgements were asked for. The window, and the patience with a peer, bound them.
    private readonly Queue<Mark> _marks = new();
    private Mark _applied;

    // Two earlier values of that. The first becomes the second when it is older than the patience.
    private Mark _aging;
    private Mark _overdue;
    private long _sentBytes;
    private long _markedBytes;
    private long? _fullAtMs;
    private long _slices;
    private long _markedSlices;

    internal WriteWindow(ReplicaContext context, Peers peers)
    {
        (_context, _peers) = (context, peers);
        var (mostBytes, leastBytes) = (context.Settings.WriteWindowBytes, context.Settings.WriteWindowBytes / Range);
        // One half is written while the other is synced.
        Log = PartOf("(log)", 2 * mostBytes);
        Indexes = PartOf("(indexes)", mostBytes);
        Credit = new("writes", BacklogCredit.Growth * leastBytes)
        {
            LeastBytes = leastBytes,
            MostBytes = mostBytes,
            ReserveBytes = leastBytes,
            Consumers = () => AwaitedPeers,
            Parts = { Log, Indexes },
        };
    }

    /// <summary>The log, whose backlog is what it has not synced.</summary>
    public BacklogCredit Log { get; }

    /// <summary>The search indexes, whose backlog is the keys that they have not read.</summary>
    public BacklogCredit Indexes { get; }

    /// <summary>The window, for which writers wait.</summary>
    public BacklogCredit Credit { get; }

    /// <summary>True while writers should wait.</summary>
    public bool IsFull => Credit.IsFull;

    /// <summary>True while sliced work should wait for the peers to apply its earlier slices.</summary>
    public bool HoldsSlices => _slices - _applied.Slices >= SlicesInFlight;

    /// <summary>For how long any credit waits for a healthy node that makes no progress.</summary>
    public long PatienceMs => _context.Times.PatienceMs;

    /// <summary>True while writers explain the backlog. One beyond the smallest window is a sick link's.</summary>
    public bool IsSaturated =>
        _context.RunningMs - _fullAtMs < _context.Times.TimeoutMs && Credit.LimitBytes > Credit.LeastBytes;

    /// <summary>The names of the peers that keep the window full.</summary>
    public IEnumerable<string> AwaitedPeers => Credit.IsSpent && _marks.TryPeek(out var mark)
        ? _peers.All.Where(peer => IsAwaited(peer, mark)).Select(static peer => peer.Name)
        : [];

    internal bool AwaitsThisNode => Log.IsFull || Indexes.IsFull;

    /// <summary>True if a slice has ended since the last <see cref="MarkSlices"/>.</summary>
    internal bool HasUnmarkedSlice => _slices != _markedSlices;

    /// <summary>True while a serving peer lacks mutations that were sent more than the patience ago.</summary>
    internal bool HasStraggler =>
        _peers.Serving().Any(peer => !_peers.IsForgotten(peer) && !HasReached(peer, _overdue));

    /// <summary>Counts the writes so far as the end of a slice of a removal, an eviction or a slot move.</summary>
    public void EndSlice() => _slices += _peers.HasMembers ? 1 : 0;

    /// <summary>Marks the slices up to a number. Returns true if the peers should acknowledge it at once.</summary>
    internal bool MarkSlices(long number)
    {
        if (!HasUnmarkedSlice)
            return false;
        _markedSlices = _slices;
        AddMark(_context.Identity.Incarnation, number);
        return _marks.Count > 0;
    }

    /// <summary>Renews the reserve, and gives up on the peers that have been waited for long enough.</summary>
    internal void Tick()
    {
        foreach (var credit in Credit.Parts.Append(Credit))
            credit.Tick(_context.TickMs);
        if (_marks.TryPeek(out var oldest))
            SendMarkers(oldest);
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
        AddMark(message.Origin, message.Last);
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
        if (NowMs - _aging.SentMs >= _context.Times.PatienceMs)
            (_overdue, _aging) = (_aging, _applied);
    }

    /// <summary>The numbers begin again, under a new incarnation.</summary>
    internal void Clear()
    {
        _marks.Clear();
        (_applied, _aging, _overdue, _sentBytes, _markedBytes) = (default, default, default, 0, 0);
        (_slices, _markedSlices) = (0, 0);
        Credit.Report(0);
    }

    private long NowMs => _context.RunningMs + _context.SinceTickMs;

    private BacklogCredit PartOf(string name, long limitBytes) =>
        new("writes", limitBytes) { PatienceMs = PatienceMs, Consumers = () => [name] };

    private void AddMark(IncarnationId origin, long number)
    {
        _markedBytes = _sentBytes;
        _marks.Enqueue(new(origin, number, _sentBytes, _applied.EndBytes, NowMs, _markedSlices));
        SendMarkers(_applied);
        Advance();
    }

    private bool IsAwaited(Peer peer, Mark mark) => !HasReached(peer, mark) && _peers.IsLive(peer)
        && (peer.Health.State == HealthState.Healthy && HasReached(peer, _applied)
            ? NowMs - mark.SentMs < _context.Times.PatienceMs
            : IsReceiving(peer, mark));

    // One that is behind may need minutes of anti-entropy, so it need not apply. But if it did not even have to
    // receive, new mutations would crowd out those that it misses.
    private bool IsReceiving(Peer peer, Mark mark) => _context.Markers.WaitedMs(peer.Progress.Marker) is { } waitedMs
        && waitedMs >= NowMs - mark.SentMs && !peer.Health.HasSymptom
        && waitedMs < (peer.Health.Lags ? _context.Times.GraceMs : _context.Times.PatienceMs);

    private void SendMarkers(Mark lacked)
    {
        foreach (var peer in _peers.All)
        {
            // The first call ends an answered wait, and the second begins the next.
            if (!HasReached(peer, lacked) && !peer.Health.HasSymptom
                && _context.Markers.MayRepeat(peer.Replica, ref peer.Progress.Marker))
                _context.Markers.MayRepeat(peer.Replica, ref peer.Progress.Marker);
        }
    }

    private bool HasReached(Peer peer, Mark mark) => mark.Origin == _context.Identity.Incarnation
        ? peer.Progress.Acknowledged >= mark.Number
        : peer.Vector[mark.Origin].Number >= mark.Number
            || (peer.Progress.LastReport.Origin == mark.Origin && peer.Progress.LastReport.Applied >= mark.Number);

    /// <summary>A place in the stream of mutations.</summary>
    /// <param name="Origin">The origin of the last mutation before it.</param>
    /// <param name="Number">That mutation's number.</param>
    /// <param name="EndBytes">All bytes up to there.</param>
    /// <param name="AppliedBytes">Those that the peers had applied when it was sent.</param>
    /// <param name="SentMs">The running time then.</param>
    /// <param name="Slices">The slices up to there.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Mark(
        IncarnationId Origin, long Number, long EndBytes, long AppliedBytes, long SentMs, long Slices);
}
