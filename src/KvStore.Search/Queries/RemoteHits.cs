using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Model;
using KvStore.Serving.Forwarding.Caller.Splitting;

namespace KvStore.Search.Queries;

/// <summary>Turns an aggregation's fetches into one part for each group of a slot map, and joins the replies.</summary>
internal sealed class RemoteHits(QueryRun run, AggregateRequest request, SlotMap map) : IHitSource
{
    /// <summary>Decoded strings and rows take several times their bytes.</summary>
    private const int DecodedBytesPerByte = 4;

    private readonly Dictionary<string, KeyRegion> _awaited = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string Numbering, int Next)> _scans = new(StringComparer.Ordinal);
    private List<ReadOnlyMemory<byte>> _replies = [];
    private Fetch _fetch = null!;
    private bool _isRenumbered;

    public bool HasMore => _scans.Count > 0;

    public int Groups => OwnersOf(map).Count();

    public bool AwaitsReplies => _awaited.Count > 0;

    /// <summary>False if going on could skip or repeat documents: slots have moved, or another index replied.</summary>
    public bool CanContinue(SlotMap current) => !_isRenumbered
        && (!AwaitsReplies || (current.Pins.HasSameKeys(map.Pins) && OwnersOf(current).SequenceEqual(OwnersOf(map))));

    public IEnumerable<Until> Get(Fetch fetch)
    {
        (_fetch, _replies) = (fetch, []);
        foreach (var (group, region) in OwnersOf(map).Where(owner => !HasMore || _scans.ContainsKey(owner.Group)))
            _awaited.Add(group, region);
        yield return () => !AwaitsReplies && !_isRenumbered;
        run.Keep(DecodedBytesPerByte * _replies.Sum(static reply => (long)reply.Length));
    }

    public Hits Read(Budget budget)
    {
        var format = new HitsQuery(request);
        List<Hits> parts = [.. _replies.SelectMany(reply => format.Decode(reply.Span, budget))];
        return _fetch.Kind == FetchKind.Scan
            ? new(parts.Sum(static part => part.Total), [.. parts.SelectMany(static part => part.Items)])
            : HitFinder.Cut(parts, _fetch.SelectionOf(request), skipped: 0, budget);
    }

    /// <summary>The parts that have no reply yet.</summary>
    public List<Part> Parts() =>
        [.. _awaited.Select(owner => new Part(owner.Key, PartFor(owner.Key), owner.Value, []))];

    /// <summary>Takes the reply of <see cref="LocalHits.AnswerPart"/>.</summary>
    public void Take(string group, ReadOnlyMemory<byte> reply)
    {
        var rest = RespValues.ElementsOf(reply).Span;
        RespValues.Read(ref rest, out var name, out _);
        var next = RespValues.NumberOf(reply[^rest.Length..]);
        RespValues.Read(ref rest, out _, out _);
        var numbering = Encoding.Latin1.GetString(name);
        _isRenumbered |= _scans.Remove(group, out var scan) && scan.Numbering != numbering;
        if (next >= 0)
            _scans[group] = (numbering, (int)next);
        _replies.Add(reply[^rest.Length..]);
        _awaited.Remove(group);
    }

    private static IEnumerable<(string Group, KeyRegion Region)> OwnersOf(SlotMap slots) =>
        slots.Groups.Where(static group => !group.Owned.IsEmpty).Select(static group => (group.Name, group.Owned));

    private RequestArguments PartFor(string group)
    {
        var fetch = _fetch with { From = _scans.GetValueOrDefault(group).Next, ElapsedMs = (int)run.ElapsedMs };
        var part = new ArgumentList();
        foreach (var argument in fetch.PartOf(request))
            part.Add(Encoding.Latin1.GetBytes(argument));
        return part.Take(0, part.Count);
    }
}
