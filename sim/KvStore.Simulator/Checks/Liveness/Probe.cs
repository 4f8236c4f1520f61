using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Liveness;

/// <summary>
/// A client of one node at one level. About once a second it sets, reads and deletes a new key, and repeats each
/// command until it succeeds. Its commands are in the history, so the safety checks see them too.
/// </summary>
/// <param name="view">The run.</param>
/// <param name="machine">Its node.</param>
/// <param name="level">Its level.</param>
/// <param name="answered">Called with each reply, before it ends the wait.</param>
internal sealed class Probe(RunView view, Machine machine, ConsistencyLevel level, Action<Probe, Reply> answered)
{
    /// <summary>Above the numbers of all other clients, and of their values.</summary>
    private const int FirstClient = 100;

    private const long FirstValue = 500_000_000;

    private static readonly TimeSpan Delay = TimeSpan.FromMicroseconds(100);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly string[] Commands = ["SET", "GET", "DEL"];

    private Connection? _connection;
    private ClientOperation? _open;
    private string? _error;
    private int _successes;

    /// <summary>When its current command was first sent; null between commands.</summary>
    public TimeSpan? WaitsSince { get; private set; }

    private int Client => FirstClient + (10 * machine.Index) + (int)level;

    private string Command => Commands[_successes % Commands.Length];

    /// <summary>Sends its current command, and goes on until the verdict.</summary>
    public void Send()
    {
        if (view.Now >= view.Plan.VerdictAt)
        {
            _connection?.HangUp();
            return;
        }
        WaitsSince ??= view.Now;
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: not null } process)
        {
            view.Queue.After(RetryInterval, Send);
            return;
        }
        _connection ??= new Connection(
            view.Queue, process, view.History.NextConnection(), machine.Clock.NowMs, () => Delay, new(level, level))
        {
            Replied = OnReply,
            Broken = OnBroken,
        };
        _open = view.History.Call(Client, machine, Arguments(), isWeak: level <= ConsistencyLevel.Leader);
        var output = new ArrayBufferWriter<byte>();
        RequestWriter.Write(output, [.. _open.Arguments.Select(Encoding.UTF8.GetBytes)]);
        _connection.Send(output.WrittenMemory);
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Command} at {level} through {machine} ({_error ?? "no reply"})";

    private string[] Arguments()
    {
        var key = $"live:{Client}:{_successes / Commands.Length}".PadRight(view.Plan.Liveness!.KeyBytes, '_');
        var value = string.Create(
            CultureInfo.InvariantCulture, $"v{Client}.{FirstValue + view.History.Operations.Count}");
        return Command == "SET" ? [Command, key, value] : [Command, key];
    }

    private void OnReply(Reply reply)
    {
        view.History.Return(_open!, machine, reply);
        (_open, _error) = (null, reply.IsError ? reply.ToString() : _error);
        answered(this, reply);
        if (!reply.IsError)
            (WaitsSince, _error, _successes) = (null, null, _successes + 1);
        // Uneven pauses keep the probes out of step, so that one of them meets the start of an outage.
        var pause = TimeSpan.FromMilliseconds(200 + (Client * _successes * 37 % 271));
        view.Queue.After(reply.IsError ? RetryInterval : pause, Send);
    }

    private void OnBroken()
    {
        _connection = null;
        if (_open is null)
            return;
        view.History.Return(_open, machine, reply: null);
        (_open, _error) = (null, "the connection broke");
        view.Queue.After(RetryInterval, Send);
    }
}
