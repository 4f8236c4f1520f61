using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Overload;

/// <summary>Sends one pipeline after another to one node. Its commands are in the history, for all checks.</summary>
internal sealed class SteadyClient(RunView view, Machine machine, int number, ConsistencyLevel level)
{
    private readonly Queue<ClientOperation> _open = new();
    private Connection? _connection;

    /// <summary>Makes the next command.</summary>
    public required Func<string[]> Command { get; init; }

    /// <summary>Called for each reply.</summary>
    public required Action<ClientOperation> Answered { get; init; }

    /// <summary>The time from the last reply of a pipeline to the next pipeline.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>The number of commands in a pipeline.</summary>
    public int Depth { get; init; } = 1;

    /// <summary>Its oldest command without a reply; null for none.</summary>
    public ClientOperation? Oldest => _open.FirstOrDefault();

    /// <summary>Sends the next pipeline, and goes on until the verdict.</summary>
    public void Send()
    {
        if (view.Now >= view.Plan.VerdictAt)
        {
            _connection?.HangUp();
            return;
        }
        _connection ??= new(
            view.Queue, machine.Process!, view.History.NextConnection(), machine.Clock.NowMs,
            static () => TimeSpan.FromMicroseconds(100), new(level, level))
        {
            Replied = OnReply,
        };
        var output = new ArrayBufferWriter<byte>();
        while (_open.Count < Depth)
        {
            var arguments = Command();
            _open.Enqueue(view.History.Call(number, machine, arguments, isWeak: level <= ConsistencyLevel.Leader));
            RequestWriter.Write(output, [.. arguments.Select(Encoding.UTF8.GetBytes)]);
        }
        _connection.Send(output.WrittenMemory);
    }

    private void OnReply(Reply reply)
    {
        var operation = _open.Dequeue();
        view.History.Return(operation, machine, reply);
        Answered(operation);
        if (_open.Count == 0)
            view.Queue.After(Pause, Send);
    }
}
