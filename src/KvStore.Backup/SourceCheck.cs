using KvStore.Client;

namespace KvStore.Backup;

/// <summary>
/// Asks the nodes that a backup is about to read for the pins, and waits until each has heard from a majority of its
/// voters again. Their statuses tell it of the writes that it lacks, and an exact copy waits for those.
/// </summary>
internal sealed class SourceCheck(BackupCluster cluster)
{
    /// <summary>Six statuses are missing by then.</summary>
    private const int MaxSilentMs = 3_000;

    /// <summary>Statuses come every 500 ms, and a write counts as missed at the second one that names it.</summary>
    private const int SecondStatusMs = 750;

    private const int PollMs = 50;

    private readonly SortedDictionary<string, string> _cutOffNodes = new(StringComparer.Ordinal);

    /// <summary>The encoded pins; empty if there are none.</summary>
    public ReadOnlyMemory<byte> Pins { get; private set; }

    /// <summary>The definitions of the search indexes and aliases.</summary>
    public IReadOnlyList<Reply> Indexes { get; private set; } = [];

    /// <summary>Why the nodes may lack acknowledged writes; null if there is no sign of that.</summary>
    public string? Staleness => _cutOffNodes.Count == 0
        ? null
        : string.Join("; ", _cutOffNodes.Values.Select(static node => $"{node} hears no majority of its group"));

    /// <summary>Checks the present node of each of these groups, instead of any earlier one.</summary>
    public async Task RunAsync(IEnumerable<string> groups)
    {
        // All are asked first, so that the waits overlap.
        var asked = new List<(string Group, Reply First)>();
        foreach (var group in groups)
        {
            _cutOffNodes.Remove(group);
            asked.Add((group, await DescribeAsync(group)));
        }
        foreach (var (group, first) in asked)
        {
            Pins = Field(first, "pins").Bytes;
            if (!await HearsMajorityAsync(group, first))
                _cutOffNodes[group] = Field(first, "node").ToString();
        }
    }

    private static Reply Field(Reply source, string name) =>
        source.Find(name) ?? throw new InvalidReplyException($"the node's answer has no field '{name}'");

    private Task<Reply> DescribeAsync(string group) => cluster.AskAsync(group, "KVDATA", "EXPORT", "0", "SOURCE");

    private async Task<bool> HearsMajorityAsync(string group, Reply source)
    {
        var startMs = Field(source, "uptime-ms").Integer;
        for (var waitedMs = 0; ; waitedMs += PollMs)
        {
            Indexes = Field(source, "indexes").Items;
            var silentMs = Field(source, "majority-silent-ms").Integer;
            if (silentMs is < 0 or > MaxSilentMs || waitedMs > MaxSilentMs + SecondStatusMs)
                return false;
            if (silentMs == 0 || Field(source, "uptime-ms").Integer - silentMs >= startMs + SecondStatusMs)
                return true;
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(PollMs));
            source = await DescribeAsync(group);
        }
    }
}
