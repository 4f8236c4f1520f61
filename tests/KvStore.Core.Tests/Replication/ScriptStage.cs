using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication;

/// <summary>The cluster that a script plays on, and the commands it knows.</summary>
internal sealed partial class ScriptStage : IDisposable
{
    private readonly ReplicaCluster _cluster =
        new(0, new ReplicaSettings { MessageBytes = 1_024, BacklogBytes = 2_048, Durable = true });
    private readonly List<Replica> _named = [];
    private readonly List<(IncarnationId Id, Replica Replica)> _ids = [];
    private readonly HashSet<Replica?> _cutOff = [];

    public void Do(string[] words, StringBuilder output)
    {
        switch (words)
        {
            case ["start", .. var how]:
                Start(how, output);
                break;
            case ["meet", var one, var other]:
                _cluster.Introduce(Named(one), Named(other));
                break;
            case ["cut", "off", var name]:
                CutOff(Named(name));
                break;
            case ["return", var name]:
                Return(Named(name));
                break;
            case ["lose", .. var what]:
                Lose(what);
                break;
            case ["forget", var name, "at", var at]:
                var gone = Named(name).Status.NameOf(Named(name).Incarnation);
                _cluster.Turn(
                    Named(at), r => output.Append($"{r.Administration.Forget(gone) ?? $"{at} forgets {name}"}\n"));
                break;
            case ["crash", var name]:
                var member = Named(name).Member;
                _cluster.Crash(Named(name));
                _cluster.Remove(member);
                break;
            case ["again", var name, .. var how]:
                StartAgain(name, how is ["synced"], output);
                break;
            case ["kill", var name]:
                _cluster.Kill(Named(name));
                break;
            case ["run", var ms]:
                _cluster.Run(long.Parse(ms));
                break;
            case ["underway"]:
                foreach (var (from, to, message) in _cluster.UnderWay)
                    output.Append($"{Name(from)} -> {Name(to)}  {Describe(message)}\n");
                break;
            case ["deliver"]:
                _cluster.DeliverAll();
                break;
            case ["deliver", var index]:
                _cluster.Deliver(int.Parse(index));
                break;
            case ["trace", "until", var goal]:
                Trace(goal, output);
                break;
            case ["next", "vote"]:
                DeliverNextVote(output);
                break;
            case ["slots"]:
                ShowSlots(output);
                break;
            case ["show"]:
                foreach (var replica in _cluster.Replicas)
                    Show(replica, output);
                break;
            case [var name, .. var command]:
                At(Named(name), command, output);
                break;
        }
    }

    public void Dispose() => _cluster.Dispose();

    private static void Client(Replica replica, string[] command, StringBuilder output)
    {
        var key = command.Length > 1 ? Encoding.UTF8.GetBytes(command[1]) : [];
        switch (command)
        {
            case ["set", _, var value]:
                replica.Writes.Set(key, Encoding.UTF8.GetBytes(value));
                break;
            case ["set", _, var value, "px", var ms]:
                replica.Writes.Set(key, Encoding.UTF8.GetBytes(value), replica.NowMs + long.Parse(ms));
                break;
            case ["fill", var count, var size]:
                Fill(replica, int.Parse(count), int.Parse(size), output);
                break;
            case ["together", .. var commands]:
                Together(replica, string.Join(' ', commands).Split(" and "), output);
                break;
            case ["plant", var planted, var value]:
                Plant(replica, planted, value);
                break;
            case ["user", var name, .. var rules]:
                replica.Definitions.PutUsers((name, string.Join(' ', rules))).ShouldBeNull();
                break;
            case ["keep"]:
                output.Append($"{replica.Administration.KeepGeneration() ?? "kept"}\n");
                break;
            case ["repair"]:
                replica.Administration.Repair();
                break;
            case ["del", _]:
                output.Append($"{replica.Writes.Delete(key)}\n");
                break;
            case ["get", var name]:
                output.Append($"{ReplicaCluster.Get(replica, name) ?? "(nil)"}\n");
                break;
            case ["flushall"]:
                replica.Writes.FlushAll();
                break;
            default:
                throw new InvalidOperationException($"no such command: {string.Join(' ', command)}");
        }
    }

    private static void Together(Replica replica, string[] commands, StringBuilder output)
    {
        replica.Scope.BeginTransaction();
        foreach (var command in commands)
            Client(replica, command.Split(' '), output);
        replica.Scope.EndTransaction();
    }

    private void DeliverNextVote(StringBuilder output)
    {
        for (var end = _cluster.NowMs + MaxTraceMs; _cluster.NowMs < end; _cluster.Tick())
        {
            while (_cluster.UnderWay is [var (from, to, message), ..])
            {
                _cluster.Deliver(0);
                if (message is not ForgetVote vote)
                    continue;
                var absent = _named.Single(r => vote.Absent.Contains(r.Status.ReplicaId));
                output.Append($"{Name(from)} -> {Name(to)}  votes to forget {Name(absent.Incarnation)}\n");
                return;
            }
        }
        output.Append("no vote\n");
    }

    private void Lose(string[] what)
    {
        switch (what)
        {
            case ["chunks"]:
                _cluster.Loses = static (_, _, m) => m is TransferChunk or DigestReply;
                break;
            case ["digests"]:
                _cluster.Loses = static (_, _, m) => m is DigestRequest;
                break;
            case ["nothing"]:
                _cluster.Loses = static (_, _, _) => false;
                break;
            case ["to", var name]:
                _cluster.UnderWay.RemoveAll(m => m.To == Named(name).Incarnation);
                break;
            default:
                _cluster.UnderWay.RemoveAt(int.Parse(what.Single()));
                break;
        }
    }

    private void Show(Replica replica, StringBuilder output)
    {
        var vector = Show(replica.Status.Vector());
        output.Append(
            $"{Name(replica.Incarnation)} {(replica.Ready ? "serves" : "loads")} keys={replica.Data.Count} entries={replica.Data.EntryCount} vector=[{vector}]");
        if (replica.Data.Count <= 4)
        {
            var pairs = new Pairs();
            replica.Data.Scan(0, 10_000, ref pairs);
            output.Append($" {{{string.Join(", ", pairs.Found.Order(StringComparer.Ordinal))}}}");
        }
        output.Append(replica.Quorum.Sequencer.HasTail ? " and a tail\n" : "\n");
    }

    /// <summary>An entry that came by no stream: nothing but a comparison finds it.</summary>
    private static void Plant(Replica replica, string key, string value)
    {
        var bytes = new byte[EntryRecord.MaxSize(key.Length, value.Length)];
        var version = new VersionStamp((ulong)replica.NowMs << HybridClock.CounterBits, new(7));
        var record = new EntryRecord(
            RecordKind.Value, version, default, 0, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        replica.Persistence.Restore(new EntriesItem(1, bytes.AsMemory(0, record.Write(bytes, IncarnationId.None))));
    }

    private string Describe(PeerMessage message) => message switch
    {
        Mutations m => $"mutations {Name(m.Origin)}:{m.First}-{m.Last}",
        Acknowledge m => $"acknowledges up to {m.Applied}",
        ReplicaStatus m => $"status {(m.Ready ? "serves" : "loads")} [{Show(m.Applied)}]",
        RegistryUpdate m => $"knows of {m.Registry.Entries.Count} replicas",
        BackfillRequest m => $"asks for {Name(m.Origin)} from {m.From}",
        BackfillEnd m => $"sent {m.Sent} of {Name(m.Origin)}, holds up to {m.Applied}",
        DigestRequest { Partition: DigestRequest.Root } => "asks for its digests",
        DigestRequest { Slots.IsFull: false } m =>
            $"asks once more for the digests of {m.Slots.Count} slots of partition {m.Partition}",
        DigestRequest m => $"asks for the digests of partition {m.Partition}",
        DigestReply m => $"{m.Digests.Length} digests [{Show(m.Vector)}]",
        TransferRequest { Slots.IsFull: true } m =>
            $"asks for partitions {m.Cursor & 63}-{m.Last}{(m.Cursor < 64 ? "" : ", next chunk")}",
        TransferRequest { Step: TransferStep.News } m =>
            $"asks for what is news of {m.Slots.Count} slots of partition {m.Last}",
        TransferRequest { Step: TransferStep.List } m =>
            $"asks for a list of {m.Slots.Count} slots of partition {m.Last}",
        TransferRequest { Step: TransferStep.Wanted } m => $"asks for {m.Wanted.Count} entries of partition {m.Last}",
        TransferRequest m =>
            $"asks for {m.Slots.Count} slots of partition {m.Last}{(m.Cursor < 64 ? "" : ", next chunk")}",
        TermHistory => "the starts of its terms",
        RepairInvite => "holds what you lack",
        Prepare => "asks for a promise",
        Promise m => m.Tail is { } tail ? $"promises, and has the tail {Describe(tail.Entry)}" : "promises",
        Accept m => m.Entry is { } entry ? $"asks to store {Describe(entry)}" : "asks to confirm its term",
        Accepted => "accepts",
        TransferChunk { Step: TransferStep.List } m => $"a list of {m.Count} entries",
        TransferChunk m => $"{m.Count} entries, part {m.Part}{(m.More || m.Next != 0 ? "" : ", the last")}",
        _ => message.GetType().Name,
    };

    private string Show(VersionVector vector) =>
        string.Join(
            ' ',
            vector.Where(static v => v.Value.Number > 0 || v.Value.IsClosed)
                .Select(v => $"{Name(v.Key)}:{v.Value.Number}{(v.Value.IsClosed ? " closed" : "")}"));

    private Replica Named(string name) => _named[int.Parse(name.AsSpan(1)) - 1];

    /// <summary>n1; and n1', n1'' when it goes on as another.</summary>
    private string Name(IncarnationId id)
    {
        if (_named.Exists(r => r.Quorum.Sequencer.Origin == id))
            return "commits";
        foreach (var replica in _named.Where(r => !_ids.Contains((r.Incarnation, r))))
            _ids.Add((replica.Incarnation, replica));
        var owner = _ids.First(i => i.Id == id).Replica;
        var earlier = _ids.Where(i => i.Replica == owner).TakeWhile(i => i.Id != id).Count();
        return $"n{_named.IndexOf(owner) + 1}{new string('\'', earlier)}";
    }

    /// <summary>It and the others judge each other dead; what is sent between them is lost.</summary>
    private void CutOff(Replica lost)
    {
        _cutOff.Add(lost);
        _cluster.Loses = (from, to, _) =>
            from != to && (_cutOff.Contains(_cluster.ProcessOf(from)) || _cutOff.Contains(_cluster.ProcessOf(to)));
        foreach (var other in _cluster.Replicas.Where(r => r != lost).ToList())
        {
            _cluster.Turn(other, r => r.MemberRemoved(lost.Member));
            _cluster.Turn(lost, r => r.MemberRemoved(other.Member));
        }
    }

    private void Return(Replica lost)
    {
        _cutOff.Clear();
        _cluster.Turn(lost, r => r.Rename(r.Member + "1"));
        _cluster.Turn(lost, static r => r.MemberUp(r.Member));
        foreach (var other in _cluster.Replicas.Where(r => r != lost).ToList())
            _cluster.Introduce(lost, other);
    }

    private readonly struct Pairs() : IEntryVisitor
    {
        public List<string> Found { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Found.Add($"{Encoding.UTF8.GetString(key)}={Encoding.UTF8.GetString(entry.Value)}");
    }
}
