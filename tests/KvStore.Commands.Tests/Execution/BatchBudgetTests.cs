using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Commands.Tests.Execution;

/// <summary>A pipeline yields after 1 MiB of writes or 5 ms of work. Each COPY here writes 300,000 bytes.</summary>
public sealed class BatchBudgetTests : IDisposable
{
    private static readonly string SetLarge = TestStore.Encode("SET", "a", new string('v', 300_000));
    private static readonly string[] Copies = [.. Enumerable.Repeat("COPY a b REPLACE", 10)];
    private static readonly string[] Counts = [.. Enumerable.Repeat("BITCOUNT a", 10)];

    private readonly TestStore _store = new();

    public BatchBudgetTests() => _store.Send(SetLarge);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_batch_yields_after_a_budget_of_written_bytes() => CommandsPerRun(Copies).ShouldBe([4, 4, 2]);

    [Fact]
    public void A_batch_yields_after_a_budget_of_time()
    {
        _store.Time.Step = TimeSpan.FromMilliseconds(2);

        CommandsPerRun(Counts).ShouldBe([3, 3, 3, 1]);
    }

    [Fact]
    public void Replies_that_are_dropped_count_too() =>
        CommandsPerRun(["CLIENT REPLY OFF", .. Enumerable.Repeat("GET a", 6)]).ShouldBe([5, 2]);

    [Fact]
    public void A_transaction_is_not_divided() =>
        CommandsPerRun(["MULTI", .. Copies, "EXEC", "PING"]).ShouldBe([12, 1]);

    [Fact]
    public void A_batch_that_was_refused_as_loading_does_not_yield()
    {
        (_store.Time.Step, _store.ServerInfo.Loading) = (TimeSpan.FromMilliseconds(10), true);

        CommandsPerRun(["SET k 1", "INFO", "SET k 2"]).ShouldBe([3]);
    }

    [Fact]
    public void The_leader_hands_back_the_rest_of_a_forwarded_pipeline_and_runs_each_command_once()
    {
        using var nodes = Cluster("leader", out var client);

        MostCallsPerTurn(nodes, client.Begin([.. Copies, "INCR n"]), "copy").ShouldBe(4);
        client.AwaitLines().ShouldBe("1 1 1 1 1 1 1 1 1 1 1");
    }

    [Fact]
    public void The_requests_of_a_round_share_one_budget()
    {
        using var nodes = Cluster("linearizable", out var client);
        var other = nodes.Connect("n2");
        other.Lines("CONSISTENCY linearizable");
        nodes["n1"].Store.Time.Step = TimeSpan.FromMilliseconds(2);
        other.Begin(Counts);

        MostCallsPerTurn(nodes, client.Begin(Counts), "bitcount").ShouldBe(3);
        client.AwaitLines().Split(' ').ShouldBe(Enumerable.Repeat("1500000", 10));
        other.AwaitLines().Split(' ').ShouldBe(Enumerable.Repeat("1500000", 10));
    }

    private static TestGroups Cluster(string level, out TestClient client)
    {
        var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes.Run(2_000);
        client = nodes.Connect("n3");
        client.Lines($"CONSISTENCY {level}");
        nodes.Connect("n1").BeginRaw(SetLarge).AwaitRaw();
        nodes.Run(100);
        return nodes;
    }

    // The calls that the leader has made between any two messages.
    private static long MostCallsPerTurn(TestGroups nodes, TestClient client, string command)
    {
        var spec = StoreCommands.Table.Find(Encoding.ASCII.GetBytes(command))!;
        var statistics = nodes["n1"].Store.Parts.Statistics.Commands[spec.Ordinal];
        var (most, before) = (0L, statistics.Calls);
        nodes.Net.Loses = (_, _, _) =>
        {
            (most, before) = (Math.Max(most, statistics.Calls - before), statistics.Calls);
            return false;
        };
        nodes.RunUntil(() => !client.IsWaiting);
        return most;
    }

    private List<int> CommandsPerRun(string[] commands)
    {
        var batch = new CommandBatch(_store.Limits);
        var input = string.Concat(commands.Select(static command => TestStore.Encode(command.Split(' '))));
        new RequestParser(_store.Limits, StoreCommands.Table).Parse(Encoding.ASCII.GetBytes(input), batch);
        var runs = new List<int>();
        while (true)
        {
            var status = _store.Dispatcher.Run(batch, _store.Session);
            runs.Add(batch.Next - runs.Sum());
            if (status == BatchStatus.Done)
                return runs;
            _store.Session.Wait.ShouldBeOfType<SliceWait>();
        }
    }
}
