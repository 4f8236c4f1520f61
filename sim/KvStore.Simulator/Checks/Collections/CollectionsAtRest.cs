using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Protocol.Resp;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// At rest, all nodes give the same answers about every collection, each from its own indexes, and no element is
/// missing from them (<see cref="LostElements"/>). A sorted set is in order at all times.
/// </summary>
internal sealed class CollectionsAtRest(RunView view) : Invariant(view)
{
    private readonly Dictionary<Machine, List<Reply>> _answers = [];
    private List<string[]>? _questions;

    public override string Name => "collections at rest";

    public override bool Applies => View.Plan.Workload.Collections;

    public override bool NeedsRest => true;

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is { Command: "ZRANGE", Reply: { } reply })
            CheckOrder(operation.Arguments, reply);
    }

    public override string? WhatIsUnsettled()
    {
        if (View.History.Operations.FirstOrDefault(static operation => operation.Return is null) is { } open)
            return $"{open} has not returned";
        if (_questions is null)
        {
            var keys = View.Keys.All.Select(static key => Covering.KeyOf(key.Text)).Distinct(StringComparer.Ordinal);
            _questions = [.. keys.SelectMany(About)];
            foreach (var machine in View.Cluster.Running.Where(static m => !m.IsSpare))
                Ask(machine);
        }
        return _answers.Values.All(answers => answers.Count == _questions.Count)
            ? null
            : "a node has not listed its collections";
    }

    public override void AtEnd()
    {
        var (first, expected) = _answers.First();
        var present = new HashSet<long>();
        foreach (var (i, question) in _questions!.Index())
        {
            Checked();
            foreach (var (machine, answers) in _answers)
            {
                if (Text(question, answers[i]) != Text(question, expected[i]))
                    Fail($"{string.Join(' ', question)} is {expected[i]} at {first} and {answers[i]} at {machine}");
            }
            if (question[0] == "ZRANGE")
                CheckOrder(question, expected[i]);
            if (question[0] != "XPENDING" && !Omit(ElementCalls.OmissionOf(question[1])))
                present.UnionWith(expected[i].Items.Select(item => NumberOf(question, item)).OfType<long>());
        }
        if (View.Elements.Last.Values.Any(last => LostElements.IsForked(View, last)))
            Excuse(View.Forks.Cause);
        if (LostElements.Find(View, present, Excuse) is { } lost)
            Fail(lost);
    }

    private static string[][] About(string key) =>
    [
        ["TYPE", key], ["LRANGE", key, "0", "-1"], ["ZRANGE", key, "0", "-1", "WITHSCORES"], ["SMEMBERS", key],
        ["XRANGE", key, "-", "+"], ["XPENDING", key, CollectionCommands.Group],
    ];

    private static long? NumberOf(string[] question, Reply item) =>
        ValueText.LastNumber(question[0] == "XRANGE" ? ElementCalls.ElementOf(item) : item.ToString());

    // A set lists its members in the order in which they reached the node.
    private static string Text(string[] question, Reply reply) => question[0] == "SMEMBERS" && !reply.IsError
        ? string.Join(' ', reply.Items.Select(static item => item.ToString()).Order(StringComparer.Ordinal))
        : reply.ToString();

    private void CheckOrder(string[] command, Reply reply)
    {
        var members = reply.Items.Chunk(2)
            .Select(static pair => (Name: $"{pair[0]}", Score: int.Parse($"{pair[1]}", CultureInfo.InvariantCulture)))
            .ToList();
        var sorted = members.OrderBy(static m => m.Score).ThenBy(static m => m.Name, StringComparer.Ordinal);
        if (!members.SequenceEqual(sorted))
            Fail($"{string.Join(' ', command)} is out of order: {reply}");
    }

    private void Ask(Machine machine)
    {
        var answers = _answers[machine] = [];
        var connection = new Connection(
            View.Queue, machine.Process!, View.History.NextConnection(), machine.Clock.NowMs, static () => default);
        connection.Replied = reply =>
        {
            answers.Add(reply);
            if (answers.Count % RequestLimits.MaxCommandsPerBatch == 0 && answers.Count < _questions!.Count)
                SendBatch();
        };
        SendBatch();

        void SendBatch()
        {
            var requests = new ArrayBufferWriter<byte>();
            foreach (var question in _questions!.Skip(answers.Count).Take(RequestLimits.MaxCommandsPerBatch))
                RequestWriter.Write(requests, [.. question.Select(Encoding.UTF8.GetBytes)]);
            connection.Send(requests.WrittenMemory);
        }
    }
}
