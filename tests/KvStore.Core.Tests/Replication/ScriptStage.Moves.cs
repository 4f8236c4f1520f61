using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;

namespace KvStore.Core.Tests.Replication;

/// <content>Slots that move between groups.</content>
internal sealed partial class ScriptStage
{
    private const long MaxTraceMs = 60_000;

    private readonly HashSet<(IncarnationId Node, long Attempt, MoveStage Stage)> _reported = [];

    private static string PhaseOf(SlotMap map) =>
        map.Move?.Phase.ToString().ToLowerInvariant() ?? (map.IsRebalancing ? "planned" : "idle");

    private static string Describe(SlotMap map) =>
        $"map {map.Epoch}, {PhaseOf(map)}{(map.Move is { } move ? $" {move.Region} to {move.To}" : "")}";

    private static string Describe(SlotChunk chunk)
    {
        List<string> records = [];
        for (var from = new ByteReader(chunk.Records, "moved records"); !from.IsEmpty;)
        {
            var record = MovedRecord.Read(ref from);
            var value = record.Value is { } bytes ? $"={Encoding.UTF8.GetString(bytes.Span)}" : " deleted";
            records.Add(Encoding.UTF8.GetString(record.Name.Span) + value);
        }
        return $"chunk {chunk.Number} {{{string.Join(", ", records)}}}{(chunk.IsLast ? ", the last" : "")}";
    }

    private void Rebalance(Replica replica)
    {
        var map = replica.Groups.Map;
        var groups = RebalancePlanner.Balance(_cluster.Replicas.Select(r => map[r.Groups.Name]).Distinct());
        _cluster.Turn(replica, r => r.Groups.RequestPlan(map.Plan.Number + 1, map.With(groups), entriesPerSecond: 0));
    }

    /// <summary>
    /// Delivers in order, and prints the messages about groups, until the goal is reached: a stage that one node
    /// reports, such as <c>Copied</c>, or a phase of every node's map, such as <c>fenced</c>.
    /// </summary>
    private void Trace(string goal, StringBuilder output)
    {
        for (var end = _cluster.NowMs + MaxTraceMs; !_cluster.Replicas.All(r => PhaseOf(r.Groups.Map) == goal);)
        {
            _cluster.NowMs.ShouldBeLessThan(end, $"never {goal}:\n{output}");
            if (_cluster.UnderWay is not [var (from, to, message), ..])
            {
                _cluster.Tick();
                continue;
            }
            var text = DescribeStep(message);
            _cluster.Deliver(0);
            if (text is null)
                continue;
            output.Append($"{Name(from)} -> {Name(to)}  {text}\n");
            if (text == $"reports {goal}")
                return;
        }
    }

    // Null for other messages, and for heartbeats that report nothing new.
    private string? DescribeStep(PeerMessage message) => message switch
    {
        PlanRequest m => $"requests plan {m.Number}",
        MapProposal { Value: { } map } => $"proposes {Describe(map)}",
        MapProposal m => $"prepares map {m.Epoch}",
        MapAnswer m => $"{(m.Vote.Value is null ? "promises" : "accepts")} map {m.Vote.Epoch}",
        MapUpdate m => $"announces {Describe(m.Map)}",
        MapRequest => "asks for the map",
        SlotChunk m => Describe(m),
        SlotChunkAck m => $"acknowledges chunk {m.Number}",
        SyncRequest m => $"wants [{Show(m.Position)}] on disk",
        NodeHeartbeat { Move.Stage: > MoveStage.Waiting } m
            when _reported.Add((m.Replica, m.Move.Attempt, m.Move.Stage)) =>
            $"reports {m.Move.Stage}",
        _ => null,
    };

    private void ShowSlots(StringBuilder output)
    {
        foreach (var replica in _cluster.Replicas)
        {
            var (groups, heartbeat) = (replica.Groups, replica.Groups.Self);
            output.Append($"{Name(replica.Incarnation)} in {groups.Name} has map {groups.Map.Epoch}, ");
            output.Append($"serves [{groups.Served}], keys={heartbeat.Keys}, in other slots={heartbeat.StrayKeys}\n");
        }
    }
}
