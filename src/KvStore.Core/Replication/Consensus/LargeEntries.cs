namespace KvStore.Core.Replication.Consensus;

// Above 16 KiB, promises and repeated questions only name an entry by term and number. Above 256 KiB the commit names
// it too (Decided). The commit still carries the entry if a peer has keyspace notifications on, or if the leader is
// embedded, since its application may subscribe.

/// <summary>
/// Carries a large entry over each link once. Only the first <see cref="Accept"/> includes it. Other messages
/// name it, and a receiver that lacks it fetches it from the sender's tail.
/// </summary>
internal sealed class LargeEntries(ReplicaContext context, Peers peers, Tail tail)
{
    /// <summary>An entry that has not come by then is requested again, when it is named again.</summary>
    private const long RepeatMs = 500;

    /// <summary>An entry below this fraction of a message is cheaper to repeat than to fetch.</summary>
    private const int RepeatedDivisor = 16;

    // One for each peer, until its entry has not been named for a while.
    private readonly Dictionary<IncarnationId, Fetch> _fetches = [];

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Sends a message to a peer, without its entry if that is large and may be there already.</summary>
    public void Send(IncarnationId to, QuorumMessage message, bool isRepeat = false) =>
        context.Outbox.SendAtOnce(to, message switch
        {
            Accept { Entry: { } entry } accept when isRepeat && IsLarge(entry) =>
                accept with { Entry = null, Omitted = new(entry.First, accept.Term) },
            Promise { Tail: { } own } promise when IsLarge(own.Entry) =>
                promise with { Tail = null, Omitted = new(own.Entry.First, own.Term) },
            _ => message,
        });

    /// <summary>Tells a voter that a proposal is committed.</summary>
    public void SendDecided(Peer voter, Proposal proposal)
    {
        var (term, entry) = proposal;
        var decided = new Decided(Self, Registry: 0, term, entry.First, context.ForeignWrites.Position);
        context.Outbox.SendAtOnce(voter.Replica, decided);
    }

    /// <summary>The mutations for which a message stands; null if this replica does not have them.</summary>
    public Mutations? EntryOf(Decided decided)
    {
        var name = new EntryName(decided.Number, decided.Term);
        var entry = FetchOf(decided.Replica, name)?.Whole ?? OwnTail(name);
        return entry is null ? null : entry with { Sender = decided.Replica, Dependencies = decided.Dependencies };
    }

    /// <summary>Takes in a peer's message. Returns the complete message that is now due; null for none.</summary>
    public QuorumMessage? Receive(QuorumMessage message) => message switch
    {
        TailRequest request => OnRequest(request),
        TailEntry answer => OnAnswer(answer),
        { Omitted: { } name } => OnNamed(message, name),
        Accept { Entry: { } entry } when IsLarge(entry) => OnIncluded(message, entry),
        _ => message,
    };

    /// <summary>Frees the entries that nobody needs any more.</summary>
    public void Tick()
    {
        foreach (var (peer, fetch) in _fetches)
        {
            // The messages that name the entry wait behind it, for as long as a slow link needs.
            if (fetch.Whole is null && context.Markers.IsTransferring(peer))
                continue;
            var keptMs = fetch.Whole is null ? context.Settings.SilenceMs : context.Settings.QuorumTimeoutMs;
            if (context.ElapsedMs - fetch.UsedAtMs > keptMs)
                _fetches.Remove(peer);
        }
    }

    private bool IsLarge(Mutations entry) => entry.Records.Length > context.Settings.MessageBytes / RepeatedDivisor;

    private Mutations? OwnTail(EntryName name)
    {
        if (tail.Proposal is not { } own)
            return null;
        return own.Entry.First == name.Number && own.Term == name.Term ? own.Entry : null;
    }

    private Fetch? FetchOf(IncarnationId peer, EntryName name) =>
        _fetches.TryGetValue(peer, out var fetch) && fetch.Name == name ? fetch : null;

    // It becomes the tail only once this voter has the leader's position.
    private QuorumMessage OnIncluded(QuorumMessage message, Mutations entry)
    {
        if (peers.Find(message.Replica) is not null)
            _fetches[message.Replica] =
                new Fetch(new(entry.First, message.Term), message) { Whole = entry, UsedAtMs = context.ElapsedMs };
        return message;
    }

    private QuorumMessage? OnNamed(QuorumMessage message, EntryName name)
    {
        if (OwnTail(name) is { } own)
            return Complete(message, own);
        if (peers.Find(message.Replica) is null)
            return null;
        if (FetchOf(message.Replica, name) is not { } fetch)
            Ask(_fetches[message.Replica] = fetch = new Fetch(name, message), name);
        (fetch.Waiting, fetch.UsedAtMs) = (message, context.ElapsedMs);
        if (fetch.Whole is { } whole)
            return Complete(message, whole);
        if (context.ElapsedMs - fetch.AskedAtMs >= RepeatMs
            && context.Markers.MayRepeat(message.Replica, ref fetch.Marker))
            Ask(fetch, name);
        return null;
    }

    private QuorumMessage? OnRequest(TailRequest request)
    {
        if (OwnTail(new(request.Number, request.Term)) is { } entry)
            context.Outbox.SendAtOnce(request.Replica, new TailEntry(Self, request.Registry, request.Term, entry));
        return null;
    }

    private QuorumMessage? OnAnswer(TailEntry answer)
    {
        if (FetchOf(answer.Replica, new(answer.Entry.First, answer.Term)) is not { Whole: null } fetch)
            return null;
        (fetch.Whole, fetch.UsedAtMs) = (answer.Entry, context.ElapsedMs);
        return Complete(fetch.Waiting, answer.Entry);
    }

    private void Ask(Fetch fetch, EntryName name)
    {
        (fetch.AskedAtMs, fetch.Marker) = (context.ElapsedMs, default);
        var request = new TailRequest(Self, fetch.Waiting.Registry, name.Term, name.Number);
        context.Outbox.SendAtOnce(fetch.Waiting.Replica, request);
    }

    private static QuorumMessage Complete(QuorumMessage message, Mutations entry) => message is Accept accept
        ? accept with { Entry = entry, Omitted = null }
        : (Promise)message with { Tail = new Proposal(message.Omitted!.Value.Term, entry), Omitted = null };

    private sealed class Fetch(EntryName name, QuorumMessage waiting)
    {
        public MarkerWait Marker;

        public EntryName Name => name;

        /// <summary>The last message that named the entry.</summary>
        public QuorumMessage Waiting { get; set; } = waiting;

        public Mutations? Whole { get; set; }

        public long AskedAtMs { get; set; }

        public long UsedAtMs { get; set; }
    }
}
