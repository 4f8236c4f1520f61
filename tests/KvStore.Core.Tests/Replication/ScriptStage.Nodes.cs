using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;

namespace KvStore.Core.Tests.Replication;

/// <content>What happens at one node: to its process, clock, disk and memory, and what its operator asks.</content>
internal sealed partial class ScriptStage
{
    private readonly Dictionary<Replica, Round> _rounds = [];

    private void At(Replica replica, string[] words, StringBuilder output)
    {
        switch (words)
        {
            case ["ahead", var ms]:
                _cluster.AheadMs[replica] = long.Parse(ms);
                break;
            case ["disk", "stalls"]:
                _cluster.Stalled = replica;
                break;
            case ["disk", "works"]:
                _cluster.Stalled = null;
                break;
            case ["disk"]:
                foreach (var item in _cluster.Written(replica))
                    output.Append($"{Describe(item)}\n");
                break;
            case ["snapshot"]:
                do
                    _cluster.StepSnapshot(replica);
                while (_cluster.IsSnapshotting(replica));
                break;
            case ["rot", var key]:
                replica.Data.Live.TryGet(Encoding.UTF8.GetBytes(key), out var entry).ShouldBeTrue();
                Unsafe.AsRef(in MemoryMarshal.GetReference(entry.Value)) ^= 1;
                break;
            case ["suspects"]:
                output.Append($"{replica.Status.SuspectSlots.Count} slots\n");
                break;
            case ["refusal"]:
                output.Append($"{Readable(replica.Status.Refusal ?? "accepts writes")}\n");
                break;
            case ["replicas"]:
                foreach (var registered in replica.Status.Replicas)
                    output.Append($"{Describe(registered)}\n");
                break;
            case ["awaits"]:
                var awaited = replica.Status.AwaitedForCollection.Select(static r => r.Name).ToList();
                output.Append($"{(awaited.Count == 0 ? "nobody" : string.Join(", ", awaited))}\n");
                break;
            case ["users"]:
                foreach (var user in replica.Definitions.Current.Users)
                    output.Append($"{user.Name} {user.Rules}\n");
                break;
            case ["conflicts"]:
                foreach (var conflict in replica.Status.Conflicts.Last(10))
                    output.Append($"{Describe(conflict)}\n");
                break;
            case ["rebuilds"]:
                var (rebuilds, lost) = (replica.Status.Counters.Rebuilds, replica.Status.Counters.Lost);
                output.Append($"{rebuilds}, since {replica.Administration.RebuildReason}; lost {lost}\n");
                break;
            case ["proposes", .. var command]:
                Propose(replica, command, output);
                break;
            case ["rebalances"]:
                Rebalance(replica);
                break;
            case ["round"]:
                output.Append($"the round is {_rounds[replica].State}\n");
                break;
            default:
                _cluster.Turn(replica, r => Execute(r, words, output));
                break;
        }
    }

    private void Propose(Replica leader, string[] command, StringBuilder output)
    {
        var client = new QuorumClient(_cluster);
        if (client.IsPrepared(leader))
            _rounds[leader] = client.Propose(leader, r => Client(r, command, output));
        else
            output.Append("waits for a term\n");
    }

    /// <summary>As a gateway does: it asks first whether a write may be executed.</summary>
    private void Execute(Replica replica, string[] words, StringBuilder output)
    {
        var isWrite = words[0] is "set" or "del" or "fill" or "flushall";
        if (isWrite && replica.Status.Refusal is { } refusal)
            output.Append($"refused: {Readable(refusal)}\n");
        else if (isWrite && !replica.Persistence.MayStamp)
            output.Append("waits for a clock reservation\n");
        else
            Client(replica, words, output);
    }

    private static void Fill(Replica replica, int count, int sizeBytes, StringBuilder output)
    {
        for (var i = 0; i < count; i++)
        {
            if (!replica.Writes.MakeRoom())
            {
                output.Append($"no room behind {i} of {count}\n");
                return;
            }
            ReplicaCluster.Set(replica, $"key:{i}", new string('v', sizeBytes));
        }
    }

    private void Start(string[] how, StringBuilder output)
    {
        _named.Add(how switch
        {
            [] => _cluster.Start(),
            ["alone"] => _cluster.StartUnseen(),
            ["as", var name] => _cluster.Start(name),
            ["with", "memory", var bytes, var eviction] =>
                StartLimited(long.Parse(bytes), Enum.Parse<EvictionPolicy>(eviction)),
            ["with", "forget-after", var ms] => StartWith(s => s with { ForgetAfterMs = long.Parse(ms) }),
            ["in", var group] => StartWith(s => s with { Group = s.Group with { Name = group } }),
            _ => throw new InvalidOperationException($"no such start: {string.Join(' ', how)}"),
        });
        var replica = _named[^1];
        output.Append($"{Name(replica.Incarnation)} starts{(how is ["alone"] ? ", and sees no other" : "")}\n");
        if (how is ["alone"])
            _cluster.Turn(replica, static r => r.MemberUp(r.Member));
    }

    private Replica StartLimited(long memoryBytes, EvictionPolicy eviction) =>
        StartWith(settings => settings with { MemoryLimitBytes = memoryBytes, Eviction = eviction });

    private Replica StartWith(Func<ReplicaSettings, ReplicaSettings> change)
    {
        _cluster.Told = change;
        var replica = _cluster.Start();
        _cluster.Told = static settings => settings;
        return replica;
    }

    private void StartAgain(string name, bool syncedOnly, StringBuilder output)
    {
        _cluster.Told = settings => settings with { Group = Named(name).Administration.Settings.Group };
        var again = _cluster.StartAgain(Named(name).Incarnation, syncedOnly);
        _cluster.Told = static settings => settings;
        _named.Add(again);
        output.Append($"{Name(again.Incarnation)} starts with what {name} has {(syncedOnly ? "synced" : "left")}\n");
        _cluster.Join(again);
    }

    private string Describe(LogItem item) => item switch
    {
        MutationsItem { Message: var m } => $"mutations {Name(m.Origin)}:{m.First}-{m.Last}",
        EntriesItem m => $"{m.Count} entries",
        CoveredItem m => $"covers [{Show(m.Vector)}]",
        RegistryItem m => $"registry of {ReplicaRegistry.Decode(m.State).Entries.Count} replicas",
        IdentityItem { BeginsRebuild: true } => "another identity, and the contents are given up",
        ClockReservationItem => "clock reservation",
        FlushVersionItem => "flush version",
        ReadyItem => "complete",
        VoterItem => "votes",
        BootItem => "the machine's boot",
        PromiseItem => "promise",
        TailItem => "tail",
        TermItem => "record of the term",
        BeyondItem => "start of a term",
        RoomsItem => "rooms of the peers",
        ProtocolItem protocol => protocol.Active < protocol.Required ? "protocol required" : "protocol active",
        CollectedItem m => $"collected [{Show(m.Vector)}]",
        _ => item.GetType().Name[..^"Item".Length],
    };

    private static string Describe(RegisteredView registered) => registered.State switch
    {
        ReplicaState.Live => $"{registered.Name} is live",
        ReplicaState.Away => $"{registered.Name} is away",
        _ => $"{registered.Name} is forgotten",
    };

    private string Describe(Conflict conflict) =>
        $"{Encoding.UTF8.GetString(conflict.Key.Span)}: the write of {Name(conflict.Winner.Incarnation)} stays, " +
        $"that of {Name(conflict.Loser.Incarnation)} is {(conflict.IsPossible ? "perhaps " : "")}lost";

    /// <summary>With the names of the script in place of members.</summary>
    private string Readable(string sentence) =>
        _named.Aggregate(sentence, (text, r) => text.Replace(r.Member, Name(r.Incarnation), StringComparison.Ordinal));
}
