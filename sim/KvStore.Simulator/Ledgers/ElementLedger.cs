using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Clients;

namespace KvStore.Simulator.Ledgers;

/// <summary>One member that stored a unique element. A move gives the element another.</summary>
internal sealed record Placement(string Key, long Element, Written Written, TimeSpan At)
{
    /// <summary>When a node first deleted the member; null if none has.</summary>
    public TimeSpan? RemovedAt { get; set; }
}

/// <summary>Who pushed each unique element of a collection, and where it was stored, by the element's number.</summary>
internal sealed class ElementLedger(ClientHistory history)
{
    private const char StreamEntryTag = '\xFF';

    private readonly Dictionary<long, ClientOperation> _pushers = [];
    private readonly Dictionary<string, Placement> _byName = [with(StringComparer.Ordinal)];
    private readonly Dictionary<long, Placement> _first = [];
    private readonly Dictionary<long, Placement> _last = [];
    private int _seen;

    /// <summary>The latest placement of each element.</summary>
    public IReadOnlyDictionary<long, Placement> Last => _last;

    /// <summary>The operation that pushed an element; null if none did.</summary>
    public ClientOperation? PusherOf(long element)
    {
        for (; _seen < history.Operations.Count; _seen++)
        {
            foreach (var pushed in ElementCalls.Pushed(history.Operations[_seen]))
                _pushers.Add(ValueText.LastNumber(pushed)!.Value, history.Operations[_seen]);
        }
        return _pushers.GetValueOrDefault(element);
    }

    /// <summary>The placement that a mutation makes; null if it stores no unique element.</summary>
    public static Placement? PlacementOf(Written written, TimeSpan now)
    {
        var name = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key));
        var (key, member) = (Encoding.Latin1.GetString(name.Key), Encoding.Latin1.GetString(name.Member));
        var text = name.Collection switch
        {
            KeyType.Set or KeyType.SortedSet => member,
            KeyType.List => written.Value,
            KeyType.Stream when member[0] == StreamEntryTag => written.Value,
            _ => null,
        };
        return text is not null && written.Kind == RecordKind.Value && ElementCalls.IsFollowed(key)
            ? new Placement(key, ValueText.LastNumber(text) ?? 0, written, now)
            : null;
    }

    /// <summary>The placement under a storage key; null if there is none.</summary>
    public Placement? At(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The placement that an element's push made; null if there is none.</summary>
    public Placement? First(long element) => _first.GetValueOrDefault(element);

    public void Forget(long element)
    {
        _first.Remove(element);
        _last.Remove(element);
    }

    public void Add(Placement placement)
    {
        _first.TryAdd(placement.Element, placement);
        _last[placement.Element] = _byName[placement.Written.Key] = placement;
    }
}
