using System.Diagnostics;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Scaling;

/// <summary>A server at one level. Commands go to the leader, and another client uses a follower meanwhile.</summary>
internal sealed class Subject : IDisposable
{
    public const string DefaultLevel = "default";

    // Members in one request, or requests in one pipeline, while keys are prepared.
    private const int Batch = 2000;

    // The other client's requests take about 1% of the command thread, and miss short commands altogether.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(10);

    // A server that is never idle is still measured.
    private static readonly TimeSpan MaxSettling = TimeSpan.FromSeconds(5);

    private readonly Node[] _nodes;

    public Subject(Server server, string level)
    {
        (Server, Level) = (server, level);
        _nodes =
        [
            .. server.Replicas.Prepend(server).Select(node =>
                new Node(new(node.Processes[0]), new(node.Port), Connect(node), Connect(node))),
        ];
    }

    public Server Server { get; }

    public string Level { get; }

    public string Name => Level == DefaultLevel ? Server.Name : $"{Server.Name}, {Level}";

    /// <summary>The command thread's CPU time in all runs so far, with their preparation.</summary>
    public double SpentMs { get; private set; }

    /// <summary>Replaces all keys with those of a fixture, and returns the first error; null for none.</summary>
    public string? Build(Fixture fixture, int size)
    {
        var leader = FindLeader();
        var error = leader.Setup.Call("FLUSHALL");
        Settle();
        // A snapshot deletes the log, which would otherwise grow by gigabytes. It does no harm if one is refused.
        foreach (var node in _nodes)
            node.Setup.Call("SAVE");
        return error ?? Prepare(leader, $"FILL; {fixture.Others}", fixture, size, size / 10);
    }

    public Timing Run(Fixture fixture, Case run, int size)
    {
        var leader = FindLeader();
        SpentMs -= leader.Thread.CpuMs();
        var before = Prepare(leader, run.Before, fixture, size, size / 10);
        var timing = Measure(leader, new Template(run.Command, size).Encode(0, size / 10, leader.Setup.Reply));
        var after = Prepare(leader, run.After, fixture, size, size / 10);
        SpentMs += leader.Thread.CpuMs();
        return timing with { Error = before ?? timing.Error ?? after };
    }

    public void Dispose()
    {
        foreach (var connection in _nodes.SelectMany(static node => new[] { node.Setup, node.Client, node.Other }))
            connection.Dispose();
    }

    private static string? Prepare(Node node, string commands, Fixture fixture, int size, int members)
    {
        string? first = null;
        foreach (var command in commands.Split("; ", StringSplitOptions.RemoveEmptyEntries))
        {
            var template = new Template(command, size);
            for (var at = 0; at < (template.IsRepeated ? members : 1); at += Batch)
            {
                var error = command == "FILL"
                    ? Prepare(node, fixture.Fill, fixture, size, size)
                    : node.Setup.Call(template.Encode(at, Math.Min(Batch, members - at), node.Client.Reply));
                first ??= error is null ? null : $"{error} (in {command})";
            }
        }
        return first;
    }

    private Timing Measure(Node leader, (ReadOnlyMemory<byte>, int) request)
    {
        Settle();
        using var done = new ManualResetEventSlim(initialState: false, spinCount: 0);
        var (waitMs, otherError) = (0.0, default(string));
        var other = _nodes.FirstOrDefault(node => node != leader, leader).Other;
        var probe = new Thread(() => (waitMs, otherError) = Probe(other, done));
        var cpuMs = leader.Thread.CpuMs();
        probe.Start();
        Timing timing;
        try
        {
            var clock = Stopwatch.StartNew();
            var error = leader.Client.Call(request);
            var wallMs = clock.Elapsed.TotalMilliseconds;
            timing = new(leader.Thread.CpuMs() - cpuMs, wallMs, 0, error);
            // The followers' clients wait after the reply.
            Settle();
        }
        finally
        {
            done.Set();
            probe.Join();
        }
        return timing with { WaitMs = waitMs, Error = timing.Error ?? otherError };
    }

    private static (double WaitMs, string? Error) Probe(Connection other, ManualResetEventSlim done)
    {
        var (waitMs, error) = (0.0, default(string));
        try
        {
            while (!done.Wait(ProbeInterval))
            {
                var clock = Stopwatch.StartNew();
                if (other.Call("INCR other") is { } refusal)
                    error = $"{refusal} (for another client)";
                waitMs = Math.Max(waitMs, clock.Elapsed.TotalMilliseconds);
            }
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
        {
            error = e.Message;
        }
        return (waitMs, error);
    }

    private void Settle()
    {
        var clock = Stopwatch.StartNew();
        while (Array.Exists(_nodes, static node => node.Thread.IsRunning) && clock.Elapsed < MaxSettling)
            Thread.Sleep(1 + (int)Math.Min(10, clock.ElapsedMilliseconds / 4));
    }

    private Node FindLeader()
    {
        bool Leads(Node node) => _nodes.Length == 1
            || (node.Setup.Call("INFO replication") is null && node.Setup.Reply.Span.IndexOf("is_leader:1"u8) >= 0);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Launcher.Patience; Thread.Sleep(ProbeInterval))
        {
            if (Array.Find(_nodes, Leads) is { } leader)
                return leader;
        }
        throw new TimeoutException("gave up waiting: a node leads");
    }

    private Connection Connect(Server node)
    {
        var connection = new Connection(node.Port);
        return Level != DefaultLevel && connection.Call($"CONSISTENCY {Level}") is { } error
            ? throw new InvalidOperationException(error)
            : connection;
    }

    // Keys are prepared at the default levels, which are the fastest.
    private sealed record Node(CommandThread Thread, Connection Setup, Connection Client, Connection Other);
}
