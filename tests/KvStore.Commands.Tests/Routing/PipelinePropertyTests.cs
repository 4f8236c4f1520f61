using KvStore.Core.Replication.Context;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Random pipelines. A batch may write so little that the callee hands many of them back.</summary>
[Trait("Category", "Gate")]
public sealed class PipelinePropertyTests() : PipelinedTransactionSpec(new ReplicaSettings { BatchBytes = 1024 })
{
    private static readonly string[] Simple =
    [
        "INCR n", "GET n", "SET n 7", "DEL n", "LPUSH n a", "RPUSH q a b", "LPOP q", "LRANGE q 0 3", "HINCRBY h f 1",
        "HGETALL h", "MGET n s", $"GETSET s {new string('x', 300)}", "EVAL INCR_$1 1 n", "OBJECT ENCODING none",
    ];

    private static readonly string[] Unusual =
    [
        "MULTI", "EXEC", "DISCARD", "WATCH n", "UNWATCH", "SELECT 0", "SELECT 1", "PING", "NOSUCH", "INCR",
        "OBJECT NOSUCH", "PUBLISH c m",
    ];

    public static TheoryData<string, int> Runs
    {
        get
        {
            TheoryData<string, int> runs = [];
            foreach (var seed in Enumerable.Range(TestSeed.Value, 2))
            {
                runs.Add(Default, seed);
                runs.Add("leader", seed);
                runs.Add("linearizable", seed);
            }

            return runs;
        }
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public void Pipelines_get_the_replies_of_one_node_while_the_leader_moves(string level, int seed)
    {
        var (random, client) = (new Random(seed), Connect(level: level));
        client.Resp($"HELLO {2 + (seed & 1)}");
        Reference.Resp($"HELLO {2 + (seed & 1)}");

        for (var round = 0; round < 40; round++)
        {
            List<string> commands = [.. Enumerable.Range(0, 20).SelectMany(_ => Draw(random)), "EXEC", "UNWATCH"];

            // A new leader breaks a watch, which one node would keep.
            var moves = !commands.Contains("WATCH n") && random.Next(3) == 0;
            foreach (var batch in commands.Chunk(random.Next(5, 80)))
            {
                var input = string.Concat(batch.Select(Encode));
                client.BeginRaw(input);
                if (moves)
                    MoveLeader(random);
                client.AwaitRaw().ShouldBe(Reference.BeginRaw(input).AwaitRaw(), string.Join("; ", batch));
            }

            Nodes.Run(moves ? 2_000 : 0);
        }

        Nodes.Run(1_000);
        Nodes.Net.CheckIdentical();
        Nodes["n2"].Store.Parts.Statistics.Commands[StoreCommands.Table.Find("multi"u8)!.Ordinal].Calls
            .ShouldBePositive("another leader has queued transactions");
    }

    private static string Encode(string command) =>
        TestStore.Encode([.. command.Split(' ').Select(static word => word.Replace('_', ' '))]);

    private static string[] Draw(Random random)
    {
        var commands = Enumerable.Range(0, random.Next(4))
            .Select(_ => random.GetItems(random.Next(12) == 0 ? Unusual : Simple, 1)[0]);
        return random.Next(3) == 0 ? [.. commands] : ["MULTI", .. commands, "EXEC"];
    }

    private void MoveLeader(Random random)
    {
        var messages = random.Next(12);
        Nodes.RunUntil(() => messages-- == 0);
        var leader = Nodes.Hosts.FirstOrDefault(static host => host.Replica.Leadership.IsLeading);
        var successor = leader == Nodes["n1"] ? "n2" : leader == Nodes["n2"] ? "n3" : "n1";
        leader?.Turn(() => leader.Replica.Leadership.MoveTo(successor));
    }
}
