using KvStore.Commands.Tests.Differential;
using KvStore.Core.Replication.Context;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Transactions;

/// <summary>Random transactions of all families, half of which exceed a limit at a random place.</summary>
[Trait("Category", "Gate")]
public sealed class RollbackPropertyTests
{
    private const int Transactions = 250;
    private const int MaxCommands = 12;

    // Many transactions outgrow a message, and so are compacted and sent in parts.
    private static readonly ReplicaSettings Settings =
        new() { Durable = true, MessageBytes = 200, LongestMessageBytes = 400 };

    // In the last one, a transaction replaces its own write without naming it, which is no conflict.
    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 4).Union([1045796156])];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_discarded_transaction_changes_nothing_and_the_others_reach_every_replica(int seed)
    {
        var random = new Random(seed);
        using var nodes = new TestNodes(Settings, limits: new RequestLimits { MaxValueBytes = 20_000 });
        var (leader, listener) = (nodes.Leader, TestStore.Connect(9));
        leader.Notify("KEg$lshzt");
        leader.SendAs(listener, "PSUBSCRIBE *\n");
        var commands = new RandomCommands(random);
        for (var i = 0; i < Transactions; i++)
        {
            var queued = Enumerable.Range(0, random.Next(MaxCommands)).Select(_ => commands.Next()).ToList();
            var exceeds = random.Next(2) == 0;
            if (exceeds)
                queued.Insert(random.Next(queued.Count + 1), ["SETRANGE", "long", "20000", "x"]);
            var before = Describe(nodes);
            ((TestPushes)listener.Pushes!).Take();

            var reply = nodes.Send(leader, string.Concat(queued.Prepend(["MULTI"]).Append(["EXEC"]).Select(Encode)));

            if (exceeds)
            {
                reply.ShouldContain("-EXECABORT ");
                Describe(nodes).ShouldBe(before, string.Join('\n', queued.Select(static c => string.Join(' ', c))));
                ((TestPushes)listener.Pushes!).Take().ShouldBeEmpty();
            }
            nodes.Cluster.Run(random.Next(3) * 100);
        }
        CheckAtRest(nodes);
    }

    private static string Encode(string[] command) => TestStore.Encode(command);

    // A dump shows the order of the members too.
    private static string Describe(TestNodes nodes)
    {
        var reads = from database in (string[])["1", "0"]
                    from command in CommandGenerator.Keys
                        .SelectMany(static key => (string[][])[["DUMP", key], ["PEXPIRETIME", key]])
                        .Prepend(["SELECT", database])
                        .Append(["DBSIZE"])
                    select Encode(command);
        var contents = nodes.Send(nodes.Leader, string.Concat(reads));
        var (data, status) = (nodes.Leader.Replica.Data, nodes.Leader.Replica.Status);
        return $"{data.Digest()} {data.EntryCount} {data.ExpiringCount} {status.LastNumber} {contents}";
    }

    private static void CheckAtRest(TestNodes nodes)
    {
        nodes.Cluster.Run(5_000);
        nodes.Cluster.CheckIdentical();
        nodes.Leader.ServerInfo.Failures.ShouldBeEmpty();
        nodes.Leader.Replica.Status.Counters.DigestMismatches.ShouldBe(0);
        nodes.Follower.Replica.Status.Counters.Conflicts.ShouldBe(0);
        nodes.Lines(nodes.Leader, "FLUSHDB", "SELECT 1", "FLUSHDB");
        nodes.Cluster.Run(20_000);
        var data = nodes.Leader.Replica.Data;
        (data.EntryCount, data.Tombstones, data.Memory.Used).ShouldBe((0, 0, 0));
    }

    private sealed class RandomCommands(Random random)
    {
        private readonly CommandGenerator[] _families =
        [
            new HashGenerator(random), new SetGenerator(random), new SortedSetGenerator(random),
            new ListGenerator(random), new StreamGenerator(random), new HyperLogLogGenerator(random),
            new FieldExpiryGenerator(random),
        ];

        private readonly KeyGenerator _keys = new(random);
        private int _family;

        public string[] Next()
        {
            var key = CommandGenerator.Keys[random.Next(CommandGenerator.Keys.Count)];
            _family = random.Next(20) == 0 ? random.Next(_families.Length) : _family;
            return random.Next(100) switch
            {
                0 => random.Next(3) switch { 0 => ["FLUSHALL"], 1 => ["FLUSHDB"], _ => ["SWAPDB", "0", "1"] },
                1 => ["PUBLISH", "channel", "message"],
                2 => ["MOVE", key, "1"],
                < 7 => ["PEXPIRE", key, $"{random.Next(1, 600)}"],
                < 10 => ["APPEND", key, new string('v', 150)],
                < 30 => _keys.Next().Arguments,
                _ => _families[_family].Next().Arguments,
            };
        }
    }
}
