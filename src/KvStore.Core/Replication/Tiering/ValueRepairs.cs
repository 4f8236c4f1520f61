using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Tiering;

/// <summary>
/// Fetches the cold values that can't be read from the peers, and logs them again. A copy is taken only if it has the
/// value's hash, so any peer may be asked, and no version or vector changes.
/// </summary>
internal sealed class ValueRepairs(ReplicaContext context, Peers peers, Keyspace keyspace)
{
    /// <summary>Commands wait for a value until so many requests are unanswered: two seconds after the first.</summary>
    private const int MaxUnanswered = 4;

    private const long RepeatMs = 500;

    /// <summary>Each request makes every peer send the value. One that is answered leaves room for another.</summary>
    private const int MaxRequestsPerTick = 32;

    /// <summary>Further requests of peers are dropped while so many wait for the disk. They are repeated.</summary>
    private const int MaxWaitingAnswers = 256;

    private readonly ColdReader _reader = keyspace.Cold;
    private long _seenFailures;
    private int _requestsLeft = MaxRequestsPerTick;
    private int _waitingAnswers;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Acts on new failures at once.</summary>
    public void Settle()
    {
        if (_seenFailures != _reader.Counters.FailedReads)
            Review();
    }

    public void Tick()
    {
        _requestsLeft = MaxRequestsPerTick;
        _reader.FindOverdue(context.RunningMs, context.Times.TimeoutMs);
        Review();
    }

    public void Receive(PeerMessage message)
    {
        if (message is ValuesRequest { Id: ValuesRequest.ForDamaged, Names: [var name] } request)
            OnRequest(request.Replica, name.ToArray());
        else if (message is ValuesReply { Id: ValuesRequest.ForDamaged, Count: 1 } reply)
            OnReply(reply.Records.Span);
    }

    private void Review()
    {
        _seenFailures = _reader.Counters.FailedReads;
        if (_reader.Damaged.Count == 0)
            return;
        var live = peers.All.Where(peers.IsLive).ToList();
        foreach (var (position, damage) in _reader.Damaged.ToList())
        {
            if (!IsCold(damage.Name, out _, out var entry) || _reader.PositionOf(entry.Stored.Cold) != position)
            {
                _reader.ForgetDamage(position);
                continue;
            }
            var isDue = context.RunningMs >= damage.RetryAtMs;
            var isAtNoPeer = live.Count == 0 || (isDue && damage.Requests >= MaxUnanswered);
            if (isAtNoPeer && !damage.IsOverdue)
                damage.GiveUp();
            if (isDue && _requestsLeft > 0)
                Ask(damage, entry.Stored.Cold, live);
        }
    }

    private void Ask(DamagedValue damage, in ColdValue value, List<Peer> live)
    {
        // The longer it has failed, the longer its pause, so that it leaves the requests to the others.
        var pauses = damage.Requests >= MaxUnanswered ? 1 + (_reader.Damaged.Count / 64) : 1;
        damage.RetryAtMs = context.RunningMs + (RepeatMs * pauses);
        damage.Requests++;
        _requestsLeft--;
        _reader.Retry(value);
        var request = new ValuesRequest(Self, ValuesRequest.ForDamaged, Number: 0, [damage.Name]);
        foreach (var peer in live)
            context.Outbox.SendAtOnce(peer.Replica, request);
    }

    // This disk may be slow too, so the store does not wait for it.
    private void OnRequest(IncarnationId peer, byte[] name)
    {
        if (_waitingAnswers == MaxWaitingAnswers)
            return;
        if (!IsCold(name, out _, out var entry) || _reader.Fetch(entry.Stored.Cold) is not ValueRead read)
        {
            Answer(peer, name);
            return;
        }
        _waitingAnswers++;
        read.Then(() =>
        {
            _waitingAnswers--;
            if (read.IsLoaded)
                Answer(peer, name);
        });
    }

    private void Answer(IncarnationId peer, ReadOnlySpan<byte> name)
    {
        if (!keyspace.TryGet(name, out var entry) || entry.Kind != EntryKind.Value || !entry.IsReadable)
            return;
        var records = EntriesItem.Of(EntryRecord.Of(name, entry)).Records;
        var reply = new ValuesReply(Self, ValuesRequest.ForDamaged, Answered: 1, Count: 1, records);
        context.Outbox.SendAtOnce(peer, reply);
    }

    private void OnReply(ReadOnlySpan<byte> records)
    {
        var copy = EntryRecord.Read(ref records, IncarnationId.None);
        if (!IsCold(copy.Key, out var place, out var entry) || !entry.Stored.Cold.Describes(copy.Value)
            || !_reader.Damaged.ContainsKey(_reader.PositionOf(entry.Stored.Cold)))
            return;
        var position = _reader.PositionOf(entry.Stored.Cold);
        var whole = new EntryView(entry.Version, entry.Kind, entry.ExpiresAtMs, copy.Value);
        if (!keyspace.ColdEntries.Warm(ref place, copy.Key, entry, copy.Value))
            return;
        context.Outbox.Persist(EntriesItem.Of(EntryRecord.Of(copy.Key, whole)));
        _reader.Counters.Repaired++;
        _reader.Counters.LastRepairedKey = UnreadableValueException.KeyOf(copy.Key);
        _reader.ForgetDamage(position);
        // Not for each reply, since a review looks at all damaged values.
        _requestsLeft = Math.Min(_requestsLeft + 1, MaxRequestsPerTick);
        if (_requestsLeft >= MaxRequestsPerTick / 2)
            Review();
    }

    private bool IsCold(scoped ReadOnlySpan<byte> name, out EntryPlace place, out EntryView entry) =>
        keyspace.ColdEntries.TryFind(name, out place, out entry) && entry.Stored.IsCold;
}
