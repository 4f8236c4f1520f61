using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// At rest, one more consumer reads all that is left for the group. Every entry of the stream must then have reached a
/// consumer, unless its id was made pending more often than replies show: then a reply was lost.
/// </summary>
internal sealed class GroupsSkipNoEntry(RunView view) : Invariant(view)
{
    private readonly HashSet<string> _delivered = [with(StringComparer.Ordinal)];
    private readonly Dictionary<(string Key, string Id), int> _lostReplies = [];
    private readonly List<Reply> _answers = [];
    private string[]? _streams;

    public override string Name => "consumer groups skip no entry";

    public override bool Applies => View.Plan.Workload.Collections;

    public override bool NeedsRest => true;

    public override void OnMerged(Written written) => Omit(MergedWrites);

    public override void OnAccepted(Written written)
    {
        if (written.Kind == RecordKind.Value && GroupMember.PendingIdOf(written) is { } id)
            CountLost(Covering.KeyOf(written.Key), id, +1);
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation.Reply is not { IsError: false, Kind: not ReplyKind.Null } reply)
            return;
        if (operation.Arguments is ["XREADGROUP", .., var key, _])
            NoteDelivered(key, reply.Items[0].Items[1]);
        else if (operation.Arguments is ["XAUTOCLAIM", var claimed, ..])
            NoteDelivered(claimed, reply.Items[1]);
    }

    public override string? WhatIsUnsettled()
    {
        if (View.History.Operations.FirstOrDefault(static operation => operation.Return is null) is { } open)
            return $"{open} has not returned";
        _streams ??= Drain(View.Cluster.Running.First(static machine => !machine.IsSpare));
        return _answers.Count == 2 * _streams.Length ? null : "the consumer groups have not been read to their ends";
    }

    public override void AtEnd()
    {
        foreach (var (i, key) in _streams!.Index())
        {
            var (entries, rest) = (_answers[2 * i], _answers[(2 * i) + 1]);
            if (rest.IsError && rest.ToString().Contains("NOGROUP", StringComparison.Ordinal))
                continue;
            if (rest is { IsError: false, Kind: not ReplyKind.Null })
                _delivered.UnionWith(rest.Items[0].Items[1].Items.Select(ElementCalls.ElementOf));
            foreach (var entry in entries.Items)
            {
                Checked();
                if (!_delivered.Contains(ElementCalls.ElementOf(entry))
                    && _lostReplies.GetValueOrDefault((key, entry.Items[0].ToString())) <= 0)
                    Fail($"{entry} of {key} was never delivered, and the last read gave {rest}");
            }
        }
    }

    private void CountLost(string key, string id, int by) =>
        _lostReplies[(key, id)] = _lostReplies.GetValueOrDefault((key, id)) + by;

    private void NoteDelivered(string key, Reply entries)
    {
        _delivered.UnionWith(entries.Items.Select(ElementCalls.ElementOf));
        foreach (var id in entries.Items.Select(static entry => entry.Items[0].ToString()))
            CountLost(key, id, -1);
    }

    // With NOACK, so that the pending entries stay as the other checks have listed them.
    private string[] Drain(Machine machine)
    {
        var streams = View.History.Operations.Where(static operation => operation.Command == "XADD")
            .Select(static operation => operation.Arguments[1])
            .Where(key => !Omit(ElementCalls.OmissionOf(key)))
            .Distinct(StringComparer.Ordinal)
            .ToArray();
        var requests = new ArrayBufferWriter<byte>();
        foreach (var key in streams)
        {
            string[][] commands =
            [
                ["XRANGE", key, "-", "+"],
                ["XREADGROUP", "GROUP", CollectionCommands.Group, "last", "NOACK", "STREAMS", key, ">"],
            ];
            foreach (var command in commands)
                RequestWriter.Write(requests, [.. command.Select(Encoding.UTF8.GetBytes)]);
        }
        if (streams.Length == 0)
            return streams;
        var connection = new Connection(
            View.Queue, machine.Process!, View.History.NextConnection(), machine.Clock.NowMs, static () => default)
        {
            Replied = _answers.Add,
        };
        connection.Send(requests.WrittenMemory);
        return streams;
    }
}
