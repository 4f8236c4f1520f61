using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Execution;

public sealed class PushMemoryTests : IDisposable
{
    private const int LimitBytes = 1_000_000;

    private readonly TestStore _store = new();
    private readonly MemoryBudget _budget = new(LimitBytes, heapLimitBytes: LimitBytes);
    private readonly List<ClientSession> _clients = [];

    public PushMemoryTests() => _store.Channels.Subscriptions.Memory = new(_budget, () => _clients);

    [Fact]
    public void A_long_message_is_neither_copied_nor_counted_for_each_reader()
    {
        var queues = Enumerable.Range(0, 20).Select(_ => Connect("SUBSCRIBE a").Pushes!).ToList();
        var batch = new CommandBatch(_store.Limits);
        Publish("a", 100_000);

        queues.Select(queue => queue.TakePortion(batch)).Distinct().Count().ShouldBe(1);

        batch.Output.Length.ShouldBe(0);
        _budget.UsedBytes.ShouldBeInRange(100_000, 101_000);
        queues.ForEach(static queue => queue.OnSent());
        _budget.UsedBytes.ShouldBe(0);
    }

    [Fact]
    public void A_message_that_does_not_fit_a_portion_comes_next()
    {
        var (queue, batch) = (Connect("SUBSCRIBE a").Pushes!, new CommandBatch(_store.Limits));
        Publish("a", 40_000);
        Publish("a", 50_000);

        queue.TakePortion(batch).Length.ShouldBeInRange(40_000, 40_100);
        queue.MoveTo(batch.Reply);

        batch.Output.Length.ShouldBeInRange(90_000, 90_200);
        (queue.Bytes, _budget.UsedBytes).ShouldBe((0, 0));
    }

    [Fact]
    public void Only_the_subscriber_that_is_furthest_behind_is_cut_off()
    {
        Connect("SUBSCRIBE a");
        var furthest = Connect("SUBSCRIBE b");
        Publish("b", 700_000);

        Publish("a", 400_000);

        _store.Channels.CutOff.ShouldBe([furthest]);
        _budget.UsedBytes.ShouldBeInRange(400_000, 401_000);
    }

    [Fact]
    public void The_copies_for_many_patterns_exceed_the_budget_by_at_most_one()
    {
        var peakBytes = 0L;
        _store.Channels.Subscriptions.Memory = new(_budget, () =>
        {
            peakBytes = Math.Max(peakBytes, _budget.UsedBytes);
            return _clients;
        });
        for (var i = 0; i < 20; i++)
            Connect($"PSUBSCRIBE [a{i}]");

        Publish("a", 300_000);

        peakBytes.ShouldBeInRange(LimitBytes, LimitBytes + 300_000);
        _clients.Count(static client => !client.Closing).ShouldBe(3);
    }

    [Fact]
    public void A_subscribers_own_limit_holds_even_above_the_budget()
    {
        Connect("SUBSCRIBE a", maxBytes: 3 * LimitBytes);

        Publish("a", 2 * LimitBytes);

        _store.Channels.CutOff.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("MONITOR")]
    [InlineData("HELLO 3\r\nCLIENT TRACKING ON BCAST")]
    public void Other_pushes_count_until_their_connection_ends(string command)
    {
        var queue = Connect(command).Pushes!;
        WriteLongKeys();
        _budget.UsedBytes.ShouldBePositive();

        queue.Discard();
        WriteLongKeys();

        _budget.UsedBytes.ShouldBe(0);
    }

    public void Dispose() => _store.Dispose();

    private void WriteLongKeys()
    {
        for (var i = 0; i < 100; i++)
            _store.Resp("SET", new string('k', 1000), "v");
    }

    private void Publish(string channel, int bytes) => _store.Resp("PUBLISH", channel, new string('m', bytes));

    private ClientSession Connect(string command, int maxBytes = LimitBytes)
    {
        _clients.Add(TestStore.Connect(10 + _clients.Count, maxBytes));
        _store.SendAs(_clients[^1], command + "\r\n");
        return _clients[^1];
    }
}
