namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Fetches values that expired here before their renewal arrived. A fetch ends with whatever its peer has, so a value
/// that no replica stores blocks nothing. docs/internals/consensus.md has the safety argument. It also fetches the
/// <see cref="PatchBases"/>.
/// </summary>
internal sealed class RenewedValues(ReplicaContext context, Peers peers, Contents contents, Tail tail)
{
    /// <summary>A request without a reply is repeated after this.</summary>
    private const long RepeatMs = 500;

    /// <summary>So many requests for an entry wait for a cold value. After them it counts as not stored.</summary>
    private const int MaxUnanswered = 32;

    // One for each peer, until the entry is decided.
    private readonly Dictionary<IncarnationId, Fetch> _fetches = [];
    private long _lastRequest;
    private (long Number, int Count) _unanswered;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Whether this replica has the values that another's tail renews. If not, this asks for them.</summary>
    /// <param name="holder">The replica that stores the entry. This one must have reached its position.</param>
    /// <param name="entry">The entry; null for none.</param>
    public bool TryGather(IncarnationId holder, Mutations? entry)
    {
        if (entry is null || entry.First != tail.Committed + 1 || holder == Self)
            return true;
        if (_fetches.GetValueOrDefault(holder) is not { } fetch || !IsSame(fetch.Entry, entry))
            _fetches[holder] = fetch = new(entry, contents.Renewals.KeepAndListDropped(entry)) { Id = ++_lastRequest };
        if (fetch.Answered == fetch.Names.Count && HasBases(fetch))
            return true;
        if (peers.Find(holder) is not null && IsRequestDue(holder, fetch))
            Ask(holder, fetch);
        return false;
    }

    /// <summary>Whether this replica has a peer's values that committed entries up to a number have renewed.</summary>
    public bool HasCommitted(IncarnationId holder, long number)
    {
        if (holder == Self || contents.Keyspace.Missing.Now == 0)
            return true;
        var compared = peers.Find(holder)?.Sync.ComparedAtCommit ?? 0;
        return compared >= number;
    }

    /// <summary>Schedules the session that brings them, unless this replica has them.</summary>
    public void FetchCommitted(IncarnationId holder, long number)
    {
        if (!HasCommitted(holder, number))
            peers.Find(holder)?.Sync.Schedule(SyncSessionReason.Gap);
    }

    /// <summary>Takes in any peer message.</summary>
    public void Receive(PeerMessage message)
    {
        if (message is ValuesRequest { Id: not ValuesRequest.ForDamaged } request)
            OnRequest(request);
        else if (message is ValuesReply reply)
            OnReply(reply);
    }

    /// <summary>Frees the fetches that nobody needs any more.</summary>
    public void Tick()
    {
        foreach (var (holder, fetch) in _fetches)
        {
            if (fetch.Entry.First != contents.Renewals.Number || peers.Find(holder) is null)
                _fetches.Remove(holder);
        }
    }

    private static bool IsSame(Mutations one, Mutations other) =>
        one.First == other.First && one.Records.Span.SequenceEqual(other.Records.Span);

    private bool IsRequestDue(IncarnationId holder, Fetch fetch)
    {
        if (context.ElapsedMs < fetch.RepeatAtMs)
            return false;
        var isFirst = fetch.RepeatAtMs == 0;
        return isFirst || context.Markers.MayRepeat(holder, ref fetch.Marker);
    }

    // A patch cannot be applied without its base, so that is requested until it comes.
    private bool HasBases(Fetch fetch)
    {
        fetch.Names.Clear();
        fetch.Names.AddRange(contents.Renewals.Bases.Keep(fetch.Entry));
        fetch.Answered = 0;
        return fetch.Names.Count == 0;
    }

    private void Ask(IncarnationId holder, Fetch fetch)
    {
        var (names, bytes) = (new List<ReadOnlyMemory<byte>>(), 0);
        foreach (var name in fetch.Names.Skip(fetch.Answered))
        {
            bytes += EntryRecord.MaxSize(name.Length, valueLength: 0);
            if (names.Count > 0 && bytes > context.Settings.MessageBytes)
                break;
            names.Add(name);
        }

        (fetch.RepeatAtMs, fetch.Marker) = (context.ElapsedMs + RepeatMs, default);
        context.Outbox.SendAtOnce(holder, new ValuesRequest(Self, fetch.Id, fetch.Entry.First, names));
    }

    private void OnRequest(ValuesRequest request)
    {
        // Otherwise the number is decided, and the peer stops asking when it learns that.
        if (request.Number != contents.Renewals.Number)
            return;
        var (records, answered) = (new RecordBuffer(), 0);
        for (; answered < request.Names.Count; answered++)
        {
            var name = request.Names[answered].Span;
            if (!contents.Renewals.TryGet(name, out var entry))
                continue;
            if (!entry.IsReadable)
            {
                // The fault may pass, and the peer asks again.
                _unanswered = (request.Number, _unanswered.Number == request.Number ? _unanswered.Count + 1 : 1);
                if (_unanswered.Count <= MaxUnanswered)
                    return;
                continue;
            }
            var bytes = records.Length + EntryRecord.MaxSize(name.Length, entry.Value.Length);
            if (records.Count > 0 && bytes > context.Settings.MessageBytes)
                break;
            records.Add(EntryRecord.Of(name, entry), IncarnationId.None);
        }

        var reply = new ValuesReply(Self, request.Id, answered, records.Count, records.Take());
        context.Outbox.SendAtOnce(request.Replica, reply);
    }

    private void OnReply(ValuesReply reply)
    {
        if (_fetches.GetValueOrDefault(reply.Replica) is not { } fetch
            || fetch.Id != reply.Id
            || fetch.Entry.First != contents.Renewals.Number)
            return;
        contents.Renewals.Add(reply.Records.Span);
        fetch.Answered += (int)Math.Min(reply.Answered, fetch.Names.Count - fetch.Answered);
        fetch.Id = ++_lastRequest;
        if (fetch.Answered < fetch.Names.Count)
            Ask(reply.Replica, fetch);
    }

    private sealed record Fetch(Mutations Entry, List<byte[]> Names)
    {
        public MarkerWait Marker;

        /// <summary>The request for the next names.</summary>
        public long Id { get; set; }

        public int Answered { get; set; }

        public long RepeatAtMs { get; set; }
    }
}
