using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// Carries entries that exceed a message between nodes. An <see cref="Accept"/> or <see cref="Promise"/> only names
/// such an entry, and its receiver fetches it from the sender's tail, one part at a time.
/// </summary>
internal sealed class LargeEntries(ReplicaContext context, Peers peers, Tail tail)
{
    /// <summary>Small enough not to delay other messages for long, and large enough for a distant voter.</summary>
    private const int PartBytes = 4 * 1024 * 1024;

    /// <summary>A part that has not come by then is requested again, when its entry is named again.</summary>
    private const long RepeatMs = 500;

    // One for each peer, until its entry has not been named for a while.
    private readonly Dictionary<IncarnationId, Fetch> _fetches = [];
    private (Proposal Whole, List<MutationsPart> Parts)? _offered;

    private IncarnationId Self => context.Identity.Incarnation;

    public bool IsLarge(Mutations entry) => entry.Records.Length > context.Settings.LongestMessageBytes;

    /// <summary>Sends a message to a peer, without its entry if that does not fit.</summary>
    public void Send(IncarnationId to, QuorumMessage message) => context.Outbox.SendAtOnce(to, message switch
    {
        Accept { Entry: { } entry } accept when IsLarge(entry) =>
            accept with { Entry = null, Omitted = new(entry.First, accept.Term) },
        Promise { Tail: { } own } promise when IsLarge(own.Entry) =>
            promise with { Tail = null, Omitted = new(own.Entry.First, own.Term) },
        _ => message,
    });

    /// <summary>Takes in a peer's message. Returns the complete message that is now due; null for none.</summary>
    public QuorumMessage? Receive(QuorumMessage message) => message switch
    {
        TailRequest request => OnRequest(request),
        TailPart part => OnPart(part),
        { Omitted: { } name } => OnNamed(message, name),
        _ => message,
    };

    /// <summary>Frees the entries that nobody needs any more.</summary>
    public void Tick()
    {
        if (_offered?.Whole != tail.Proposal)
            _offered = null;
        foreach (var (peer, fetch) in _fetches)
        {
            if (context.ElapsedMs - fetch.UsedAtMs > context.Settings.QuorumTimeoutMs)
                _fetches.Remove(peer);
        }
    }

    private QuorumMessage? OnNamed(QuorumMessage message, EntryName name)
    {
        if (tail.Proposal is { } own && new EntryName(own.Entry.First, own.Term) == name)
            return Complete(message, own.Entry);
        if (peers.Find(message.Replica) is null)
            return null;
        if (_fetches.GetValueOrDefault(message.Replica) is not { } fetch || fetch.Waiting.Omitted != name)
            _fetches[message.Replica] = fetch = new Fetch(message) { AskedAtMs = context.ElapsedMs - RepeatMs };
        (fetch.Waiting, fetch.UsedAtMs) = (message, context.ElapsedMs);
        if (fetch.Whole is { } whole)
            return Complete(message, whole);
        if (context.ElapsedMs - fetch.AskedAtMs >= RepeatMs)
            Ask(fetch, name);
        return null;
    }

    private QuorumMessage? OnRequest(TailRequest request)
    {
        if (tail.Proposal is not { } own || own.Term != request.Term)
            return null;
        if (_offered?.Whole != own)
            _offered = (own, MutationParts.Cut(own.Entry, Math.Min(PartBytes, context.Settings.LongestMessageBytes)));
        if (_offered.Value.Parts.Find(part => part.Part.First == request.From) is { } found)
            context.Outbox.SendAtOnce(request.Replica, new TailPart(Self, request.Registry, own.Term, found));
        return null;
    }

    private QuorumMessage? OnPart(TailPart message)
    {
        var (name, part) = (new EntryName(message.Part.First, message.Term), message.Part.Part);
        if (_fetches.GetValueOrDefault(message.Replica) is not { Whole: null } fetch
            || fetch.Waiting.Omitted != name
            || part.First != name.Number + fetch.Records.Count
            || part.Records.Length > context.Settings.LongestAtomicBytes - fetch.Records.Length)
            return null;
        fetch.Records.Add(part.Records.Span, part.Count);
        fetch.UsedAtMs = context.ElapsedMs;
        if (part.Last < message.Part.Last)
        {
            Ask(fetch, name);
            return null;
        }

        fetch.Whole = new Mutations(part.Origin, name.Number, fetch.Records.Count, fetch.Records.Take());
        return Complete(fetch.Waiting, fetch.Whole);
    }

    private void Ask(Fetch fetch, EntryName name)
    {
        fetch.AskedAtMs = context.ElapsedMs;
        var request = new TailRequest(Self, fetch.Waiting.Registry, name.Term, name.Number + fetch.Records.Count);
        context.Outbox.SendAtOnce(fetch.Waiting.Replica, request);
    }

    private static QuorumMessage Complete(QuorumMessage message, Mutations entry) => message is Accept accept
        ? accept with { Entry = entry, Omitted = null }
        : (Promise)message with { Tail = new Proposal(message.Omitted!.Value.Term, entry), Omitted = null };

    private sealed class Fetch(QuorumMessage waiting)
    {
        public RecordBuffer Records = new();

        /// <summary>The last message that named the entry.</summary>
        public QuorumMessage Waiting { get; set; } = waiting;

        public Mutations? Whole { get; set; }

        public long AskedAtMs { get; set; }

        public long UsedAtMs { get; set; }
    }
}
