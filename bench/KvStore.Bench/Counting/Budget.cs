using System.CommandLine;
using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Counting;

/// <summary>Counts the work for each command. Unlike a rate, a count hardly depends on the machine's load.</summary>
internal sealed class Budget(Launcher launcher, string host)
{
    private const int Pipeline = 32;

    // Enough to compile the code and to fill the pools.
    private const int WarmUps = 200;

    private const int Samples = 100;

    // Stepping is slow, and no timer disturbs it.
    private const int SteppedSamples = 3;

    // Order matters: GET reads what SET has written, and RPOP takes what LPUSH has left.
    private static readonly string[] Pipelined =
        ["SET key:# BYTES", "GET key:#", "INCR count:#", "LPUSH list m:#", "RPOP list", "HSET hash m:# BYTES"];

    private readonly List<Cost> _costs = [];

    public static Command CreateCommand()
    {
        var host = new Option<FileInfo>("--host")
        {
            Description = "The KvStore.Host to measure, precompiled or not.",
            DefaultValueFactory = static _ => new FileInfo(Contender.HostPath),
        };
        var write = new Option<bool>("--write") { Description = "Rewrites the table." };
        var command = new Command(
            "budget", $"Checks the work for each command against {BudgetTable.Path}. Needs x64, gcc and strace.")
        {
            host, write,
        };
        command.SetAction(async (parsed, interrupted) =>
        {
            using var launcher = new Launcher();
            await using var onInterrupt = interrupted.Register(launcher.Dispose);
            var costs = await new Budget(launcher, parsed.GetValue(host)!.FullName).CountAsync();
            if (parsed.GetValue(write))
                BudgetTable.Write(costs);
            return BudgetTable.Check(costs) ? 0 : 1;
        });
        return command;
    }

    private async Task<List<Cost>> CountAsync()
    {
        // Each method is compiled once and without a profile, so that every run has the same code.
        launcher.Variables["DOTNET_TieredCompilation"] = "0";
        launcher.Variables["DOTNET_ReadyToRun"] = "0";
        launcher.Variables["DOTNET_EnableAVX512"] = "0";
        launcher.Variables["DOTNET_PROCESSOR_COUNT"] = "2";
        // This only shortens the start.
        launcher.Variables["DOTNET_EnableWriteXorExecute"] = "0";
        launcher.Variables["DOTNET_STARTUP_HOOKS"] = typeof(Budget).Assembly.Location;
        launcher.Variables["LD_PRELOAD"] = await InstructionCounter.CompileAsync(launcher);
        await CountOneNodeAsync();
        await CountThreeNodesAsync();
        return _costs;
    }

    private Task<Server> StartAsync(int nodes) => Contender
        .KvStoreAt(host, "KvStore", nodes, ["kv.gateway.spin=off", $"kv.consistency.voters={nodes}"])
        .StartAsync(launcher);

    private async Task CountOneNodeAsync()
    {
        await using var server = await StartAsync(nodes: 1);
        using var client = new Connection(server.Port);
        // The list must never be short enough for the encoding of small collections.
        new Exchange("the fill", client, "LPUSH list m:#", Commands: 1000).Run();
        Exchange[] exchanges =
        [
            .. Pipelined.Select(text => new Exchange($"{text.Split(' ')[0]}, P={Pipeline}", client, text, Pipeline)),
            new("a job's script", client, await JobScript.LoadAsync(server), Commands: 1),
        ];
        Process[] nodes = [.. server.Processes];
        await CountBytesAndCallsAsync(nodes, exchanges);
        // A node watches the slots of a script's first runs in each second. A new copy's runs are all watched, so their
        // count does not depend on the clock.
        exchanges[^1] = new(exchanges[^1].Row, client, await JobScript.LoadAsync(server, "copy"), Commands: 1);
        exchanges[^1].Run();
        using var instructions = new InstructionCounter(nodes[0]);
        Count(Unit.Instructions, instructions, nodes, exchanges, SteppedSamples);
    }

    private async Task CountThreeNodesAsync()
    {
        await using var server = await StartAsync(nodes: 3);
        List<Server> nodes = [server, .. server.Replicas];
        var leader = await RoleLoad.AwaitLeaderAsync(nodes);
        using var forwarding = new Connection(nodes.First(node => node != leader).Port);
        using var committing = new Connection(leader.Port);
        using var writing = new Connection(leader.Port);
        new Exchange("setting the level", committing, "CONSISTENCY linearizable", Commands: 1).Run();
        await CountBytesAndCallsAsync(
            [.. nodes.Select(static node => node.Processes[0])],
            [
                new("INCR through a follower, three nodes", forwarding, "INCR count", Commands: 1),
                new("linearizable SET, three nodes", committing, "SET key BYTES", Commands: 1),
                new("SET, three nodes", writing, "SET small BYTES", Commands: 1),
                new("SET of 100 KB, three nodes", writing, "SET large BYTES", Commands: 1, ValueBytes: 102_400),
            ]);
        if (await RoleLoad.AwaitLeaderAsync(nodes) != leader)
            throw new InvalidOperationException("The leader changed during the count: is the machine overloaded?");
    }

    private async Task CountBytesAndCallsAsync(Process[] nodes, Exchange[] exchanges)
    {
        foreach (var exchange in exchanges.SelectMany(static exchange => Enumerable.Repeat(exchange, WarmUps)))
            exchange.Run();
        using (var bytes = new AllocationCounter(nodes))
            Count(Unit.Bytes, bytes, nodes, exchanges, Samples);
        using var calls = await SystemCallCounter.StartAsync(launcher, nodes);
        Count(Unit.SystemCalls, calls, nodes, exchanges, Samples);
    }

    private void Count(Unit unit, ICounter counter, Process[] nodes, Exchange[] exchanges, int samples)
    {
        CommandThread[] threads = [.. nodes.Select(static node => new CommandThread(node))];
        foreach (var exchange in exchanges)
            _costs.Add(new Cost(exchange, unit, exchange.Count(counter, threads, samples)));
    }
}
