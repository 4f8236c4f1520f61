using KvStore.Core.Binary;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>A replica's record of a resumable session.</summary>
public sealed class KeptSession
{
    /// <summary>The receipts with replies that the client may lack, in the order of their arrival.</summary>
    public Queue<(long Serial, long Before, long End, byte[] Replies)> Receipts { get; } = new();

    /// <summary>The groups that may run its commands, as its last receipt names them.</summary>
    public ReadOnlyMemory<byte> Members { get; internal set; }

    /// <summary>That of its last receipt.</summary>
    public long Serial { get; internal set; }

    /// <summary>The client has the replies to the commands before this one.</summary>
    public long Acknowledged { get; internal set; }

    /// <summary>No command from this one on has written.</summary>
    public long End { get; internal set; }

    /// <summary>False if this replica may have missed a later receipt.</summary>
    internal bool IsCurrent { get; set; }

    internal ulong Clock { get; set; }

    internal long HeardAtMs { get; set; }

    internal long ReplyBytes { get; set; }

    /// <summary>A command before this one may have run although none of <see cref="Receipts"/> has it.</summary>
    public long FindLostEnd()
    {
        var (serial, lostEnd) = (Serial, End);
        foreach (var receipt in Receipts.OrderByDescending(static receipt => receipt.Serial))
        {
            if (receipt.Serial == serial)
                (serial, lostEnd) = (serial - 1, receipt.Before);
        }
        return lostEnd;
    }
}

/// <summary>
/// The last receipts of each resumable session, which every replica takes from the mutations that it applies. Anything
/// here may be dropped at any time: a client then learns that its outcome is unknown.
/// </summary>
public sealed class KeptReplies
{
    /// <summary>A session is kept this long after its last receipt.</summary>
    public const long LifetimeMs = 60_000;

    private const long MaxBytes = 32 * 1024 * 1024;
    private const long MaxBytesOfSession = 4 * 1024 * 1024;

    /// <summary>The memory of a session or a receipt beside its replies, roughly.</summary>
    private const int SessionBytes = 192, ReceiptBytes = 56;

    private readonly ReplicaContext _context;
    private readonly Dictionary<UInt128, KeptSession> _sessions = [];

    // Receipts up to this clock may be missing, so one of them may not be its session's last.
    private ulong _missedClock;
    private long _sweepAtMs;

    internal KeptReplies(ReplicaContext context) => _context = context;

    /// <summary>The memory that it takes, roughly.</summary>
    public long Bytes { get; private set; }

    /// <summary>Grows whenever it drops sessions for their age or for room.</summary>
    internal long Drops { get; private set; }

    /// <summary>The number of sessions.</summary>
    public int Count => _sessions.Count;

    /// <summary>Null unless this replica knows the session's last receipt among its mutations.</summary>
    internal KeptSession? Find(UInt128 id) =>
        _sessions.GetValueOrDefault(id) is { IsCurrent: true } session ? session : null;

    /// <summary>Takes any receipt, in any order, and ignores those of other kinds.</summary>
    internal void Take(in EntryRecord record)
    {
        if (SessionReceipt.Begins(record.Value))
            Take(record.Value, record.WrittenClock, isLast: record.WrittenClock > _missedClock);
    }

    /// <summary>The sessions that it knows: <c>{ clock 8, receipt block }</c>.</summary>
    internal byte[] Export()
    {
        var (to, receipt) = (new ByteWriter(), new ByteWriter());
        foreach (var (id, session) in _sessions.Where(static known => known.Value.IsCurrent))
        {
            var last = (session.Serial, session.End, session.End, Array.Empty<byte>());
            foreach (var (serial, before, end, replies) in session.Receipts.Append(last))
            {
                receipt.CutTo(0);
                new SessionReceipt(id, session.Acknowledged, serial, before, end)
                    .Write(receipt, session.Members.Span, replies);
                to.UInt64(session.Clock);
                to.Block(receipt.Bytes);
            }
        }
        return to.ToArray();
    }

    /// <summary>Adds those of a peer that has every receipt which this replica has missed.</summary>
    /// <param name="sessions">From <see cref="Export"/>.</param>
    /// <param name="drops"><see cref="Drops"/> when the peer was asked. A later drop may hide a later receipt.</param>
    internal void Import(ReadOnlySpan<byte> sessions, long drops)
    {
        for (var from = ByteReader.OfSpan(sessions, "sessions of a peer"); !from.IsEmpty;)
        {
            var clock = from.UInt64();
            var receipt = from.Take(from.Count(itemBytes: 1));
            if (SessionReceipt.Begins(receipt) && Drops == drops)
                Take(receipt, clock, isLast: true);
        }
    }

    private void Take(ReadOnlySpan<byte> value, ulong clock, bool isLast)
    {
        var receipt = SessionReceipt.Read(value, out var members, out var replies);
        if (!_sessions.TryGetValue(receipt.Session, out var session))
        {
            _sessions.Add(receipt.Session, session = new());
            Bytes += SessionBytes;
        }
        session.IsCurrent |= isLast;
        if (clock >= session.Clock && !members.SequenceEqual(session.Members.Span))
        {
            Bytes += members.Length - session.Members.Length;
            session.Members = members.ToArray();
        }
        (session.Clock, session.HeardAtMs) = (Math.Max(session.Clock, clock), _context.ElapsedMs);
        session.Acknowledged = Math.Max(session.Acknowledged, receipt.Acknowledged);
        (session.Serial, session.End) = (Math.Max(session.Serial, receipt.Serial), Math.Max(session.End, receipt.End));
        if (!replies.IsEmpty)
        {
            session.Receipts.Enqueue((receipt.Serial, receipt.Before, receipt.End, replies.ToArray()));
            Charge(session, ReceiptBytes + replies.Length);
        }
        DropReplies(session, MaxBytesOfSession);
        if (Bytes > MaxBytes)
            Shrink();
    }

    /// <summary>The keyspace has the mutations up to a mark, but their receipts have not come.</summary>
    internal void OnMissed(OriginMark mark)
    {
        // That of a closed origin has the highest clock there is, and precedes whatever can still arrive.
        if (!mark.IsClosed)
            _missedClock = Math.Max(_missedClock, mark.Clock);
        foreach (var session in _sessions.Values)
            session.IsCurrent &= session.Clock > mark.Clock;
    }

    /// <summary>Drops all, because some may be of writes that are dropped.</summary>
    internal void Clear() => Drop([.. _sessions]);

    internal void Tick()
    {
        if (_context.ElapsedMs < _sweepAtMs)
            return;
        _sweepAtMs = _context.ElapsedMs + (LifetimeMs / 10);
        Drop([.. _sessions.Where(known => _context.ElapsedMs - known.Value.HeardAtMs >= LifetimeMs)]);
    }

    // The largest sessions lose their replies first, so that a heavy client does not cost the others theirs.
    private void Shrink()
    {
        foreach (var session in _sessions.Values.OrderByDescending(static session => session.ReplyBytes))
        {
            if (Bytes > MaxBytes / 2 && session.ReplyBytes > SessionBytes)
                DropReplies(session, maxBytes: 0);
        }
        if (Bytes > MaxBytes / 2)
            Drop([.. _sessions.OrderBy(static known => known.Value.Clock).Take(_sessions.Count / 2)]);
    }

    private void DropReplies(KeptSession session, long maxBytes)
    {
        while (session.Receipts.TryPeek(out var oldest)
            && (oldest.End <= session.Acknowledged || session.ReplyBytes > maxBytes))
        {
            Charge(session, -ReceiptBytes - session.Receipts.Dequeue().Replies.Length);
        }
    }

    private void Drop(List<KeyValuePair<UInt128, KeptSession>> sessions)
    {
        Drops += sessions.Count;
        foreach (var (id, session) in sessions)
        {
            _sessions.Remove(id);
            Bytes -= SessionBytes + session.Members.Length + session.ReplyBytes;
            _missedClock = Math.Max(_missedClock, session.Clock);
        }
    }

    private void Charge(KeptSession session, long bytes)
    {
        session.ReplyBytes += bytes;
        Bytes += bytes;
    }
}
