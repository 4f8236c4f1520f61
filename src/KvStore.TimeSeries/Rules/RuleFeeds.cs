using KvStore.Commands.Execution;
using KvStore.Core.Memory;

namespace KvStore.TimeSeries.Rules;

/// <summary>The rules that one command feeds. It allocates nothing until a sample meets a rule.</summary>
internal struct RuleFeeds
{
    private Dictionary<byte[], List<RuleFeed>>? _bySource;
    private Dictionary<byte[], RuleFeed>? _byDestination;

    /// <summary>Whether the series at an argument must refuse samples. It changes nothing.</summary>
    public readonly bool HasInactiveRule(ref readonly CommandContext context, int key) =>
        _bySource?.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(context[key]) != true
        && Compactions.Of(new(context.Keyspace, context[key].ToArray()), in context).HasInactiveRule;

    /// <summary>The rules in force of the series at an argument.</summary>
    public List<RuleFeed> Of(ref readonly CommandContext context, int key)
    {
        _bySource ??= new(BytesComparer.Instance);
        _byDestination ??= new(BytesComparer.Instance);
        if (_bySource.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(context[key], out var feeds))
            return feeds;
        var compactions = Compactions.Of(new(context.Keyspace, context[key].ToArray()), in context);
        _bySource[compactions.Source.Key] = feeds = [];
        foreach (var (destination, rule) in compactions.PruneToInForce())
        {
            context.NoteCrossing(context[key], destination.Key);
            feeds.Add(_byDestination[destination.Key] = new(compactions, destination, rule));
        }
        return feeds;
    }

    /// <summary>Completes the rule that fills a series, before the command itself adds to that series.</summary>
    public readonly void SaveInto(ReadOnlySpan<byte> destination)
    {
        if (_byDestination?.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(destination, out var feed) == true)
            feed!.Save();
    }

    /// <summary>Completes all rules. Call it when the command ends, however it ends.</summary>
    public readonly void Save()
    {
        if (_byDestination is null)
            return;
        foreach (var feed in _byDestination.Values)
            feed.Save();
    }
}
