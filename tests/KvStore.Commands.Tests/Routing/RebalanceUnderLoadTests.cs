using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

public sealed class RebalanceUnderLoadTests
{
    private const int KeysPerClient = 6;

    [Fact]
    public void No_command_fails_or_runs_twice_while_slots_move() => Run(seed: 1, groups: 2, plans: 1);

    [Fact]
    [Trait("Category", "Slow")]
    public void No_command_fails_or_runs_twice_in_many_schedules()
    {
        for (var seed = 0; seed < 10; seed++)
            Run(seed, groups: 3, plans: 3);
    }

    private static void Run(int seed, int groups, int plans)
    {
        var random = new Random(seed);
        using var cluster = new TestGroups(groups, isBalanced: false);
        Worker[] workers =
        [
            .. cluster.Hosts.Select((host, n) => new Worker(new TestClient(cluster, host), random, $"w{n}-")),
        ];
        cluster.Net.Loses = (_, _, message) => message is LinkSegment or MapUpdate && random.Next(50) == 0;
        foreach (var drained in new string[][] { [], ["g2"], ["g1", "g3"] }.Take(plans))
        {
            var number = cluster.Cluster.Map.Plan.Number;
            cluster.Cluster.Plan(0, drained);
            var atRest = 0;
            cluster.RunUntil(() =>
            {
                workers[random.Next(workers.Length)].Step(seed);
                // Under load there is always a message to deliver.
                if (random.Next(500) == 0)
                    cluster.Tick();
                return cluster.Cluster.Map.Plan.Number > number && cluster.Cluster.IsAtRest && ++atRest > 200;
            });
        }
        foreach (var worker in workers)
            worker.CheckCounters(seed);
    }

    /// <summary>Counts its own keys up, and so knows every reply in advance.</summary>
    private sealed class Worker(TestClient client, Random random, string name)
    {
        private readonly int[] _counts = new int[KeysPerClient];
        private string _expected = "";

        private string Keys => string.Join(' ', Enumerable.Range(0, KeysPerClient).Select(k => name + k));

        private string Values => string.Join(' ', _counts.Select(static n => n == 0 ? "(nil)" : $"{n}"));

        public void Step(int seed)
        {
            if (client.IsWaiting)
                return;
            client.AwaitLines().ShouldBe(_expected.TrimEnd(), $"seed {seed}");
            var commands = Enumerable.Range(0, random.Next(1, 8)).Select(_ => Next()).ToList();
            _expected = string.Join(' ', commands.Select(static c => c.Reply));
            client.Begin([.. commands.Select(static c => c.Command)]);
        }

        public void CheckCounters(int seed)
        {
            client.AwaitLines().ShouldBe(_expected.TrimEnd(), $"seed {seed}");
            client.Lines($"MGET {Keys}").ShouldBe(Values, $"seed {seed}");
            _counts.Sum().ShouldBeGreaterThan(0);
        }

        private (string Command, string Reply) Next()
        {
            var k = random.Next(KeysPerClient);
            return random.Next(8) switch
            {
                0 => ($"MGET {Keys}", Values + " "),
                1 => ($"MULTI\nINCR {name}{k}\nEXEC", $"OK QUEUED {++_counts[k]} "),
                2 => ($"SET {name}{k} {++_counts[k]}", "OK"),
                3 => ($"EVAL \"INCR $1\" 1 {name}{k}", $":{++_counts[k]}"),
                4 => ($"EXISTS {name}{k}", $"{Math.Min(_counts[k], 1)}"),
                _ => ($"INCR {name}{k}", $"{++_counts[k]}"),
            };
        }
    }
}
