using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Entries;
using KvStore.Node.Observation;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Hosting.Web;

/// <summary>What the page shows, as <c>/status.json</c> has it: the cluster as one node sees it.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Version">The version of the program.</param>
/// <param name="UptimeSeconds">For how long it has run.</param>
/// <param name="Unready">Why it should get no clients; empty when it is ready.</param>
/// <param name="Concerns">What needs an operator.</param>
/// <param name="Processed">Commands since the start.</param>
/// <param name="CommandsPerSecond">How many there are in a second.</param>
/// <param name="Conflicts">Writes that lost to a concurrent one.</param>
/// <param name="Clients">The connections.</param>
/// <param name="Data">Keys and memory.</param>
/// <param name="Leader">The command leader.</param>
/// <param name="Members">The cluster.</param>
/// <param name="Away">Replicas that are no members now, and are expected back.</param>
/// <param name="Busiest">The commands on which most time was spent.</param>
internal sealed record PageModel(
    string Name,
    string Version,
    long UptimeSeconds,
    IReadOnlyList<string> Unready,
    IReadOnlyList<string> Concerns,
    long Processed,
    long CommandsPerSecond,
    long Conflicts,
    ClientFigures Clients,
    DataFigures Data,
    LeaderFigures Leader,
    IReadOnlyList<MemberFigures> Members,
    IReadOnlyList<AwayFigures> Away,
    IReadOnlyList<CommandLine> Busiest)
{
    /// <summary>As many as a reader compares at a glance.</summary>
    private const int MaxCommands = 8;

    /// <summary>The protocol version that the cluster uses.</summary>
    public int ProtocolActive { get; private init; }

    /// <summary>The newest protocol version of this build.</summary>
    public int ProtocolNewest { get; private init; }

    /// <summary>The tightest bound of the data.</summary>
    public CapacityLine Capacity { get; private init; } = CapacityLine.Of(Bound.None);

    /// <summary>The node's group.</summary>
    public string Group { get; private init; } = "";

    /// <summary>The groups; empty if there is only one.</summary>
    public IReadOnlyList<GroupLine> Groups { get; private init; } = [];

    /// <summary>Puts it together.</summary>
    /// <param name="status">What the store said last.</param>
    /// <param name="silence">How long ago that was.</param>
    /// <param name="nowMs">In Unix milliseconds.</param>
    public static PageModel Of(NodeStatus status, TimeSpan silence, long nowMs) => new(
        status.Name,
        status.Version,
        Math.Max(0, nowMs - status.StartedAtMs) / 1000,
        NodeHealth.Unready(status, silence),
        Node.Observation.Concerns.Of(status),
        status.Commands.Processed,
        status.Commands.PerSecond,
        status.Replication.Conflicts,
        status.Clients,
        status.Data,
        status.Leader,
        status.Members,
        [.. status.Replication.Away.Where(away => status.Members.All(member => member.Name != away.Name))],
        [
            .. status.Commands.Commands.Where(static c => c.Calls > 0)
                .OrderByDescending(static c => c.Microseconds)
                .Take(MaxCommands)
                .Select(CommandLine.Of),
        ])
    {
        ProtocolActive = status.Protocol.Active,
        ProtocolNewest = status.Protocol.Newest,
        Capacity = CapacityLine.Of(status.Upkeep.Capacity),
        Group = status.Shards?.Group ?? "",
        Groups = GroupLine.Of(status.Shards),
    };
}

/// <summary>One command on the page.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Calls">How often it was executed.</param>
/// <param name="Failed">How often it answered an error.</param>
/// <param name="MeanMicroseconds">What a call took on average.</param>
/// <param name="SlowMicroseconds">99 of 100 calls took at most so long.</param>
internal sealed record CommandLine(
    string Name, long Calls, long Failed, double MeanMicroseconds, double SlowMicroseconds)
{
    private const double Slow = 0.99;

    public static CommandLine Of(CommandFigures command)
    {
        var bucket = 0;
        for (var upTo = command.Durations[0]; upTo < command.Calls * Slow; upTo += command.Durations[bucket])
            bucket++;
        return new CommandLine(
            command.Name,
            command.Calls,
            command.Failed,
            command.Microseconds / command.Calls,
            LatencyHistogram.BoundNanoseconds(bucket) / 1000.0);
    }
}

/// <summary>A bound of the data, with the fields of <c>capacity_*</c> in INFO.</summary>
internal sealed record CapacityLine(long Bytes, long UsedBytes, string Bound, string Node)
{
    public static CapacityLine Of(Bound bound) => new(bound.Bytes, bound.UsedBytes, bound.Name, bound.Node);
}
