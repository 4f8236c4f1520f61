using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Routing;

public sealed class RelayedMemoryTests : RoutingSpec
{
    private const int LimitBytes = 1 << 20;

    [Fact]
    public void Only_a_heavy_connection_waits_before_it_forwards_a_read()
    {
        var budget = new MemoryBudget(LimitBytes);
        Client.Join(budget);
        var other = new Claim(budget.Replies);
        budget.Replies.TryOverdraw(other);
        other.Hold(LimitBytes);
        Client.Resp($"SET {Far} {new string('v', 100_000)}").ShouldBe("+OK");

        Client.Begin($"STRLEN {Far}");
        (budget.UsedBytes, budget.Waiting).ShouldBe((LimitBytes, 0));
        Client.AwaitLines().ShouldBe("100000");
        Client.Lines($"GET {Far}").Length.ShouldBe(100_000);
        Client.Lines($"PERSIST {Far}").ShouldBe("0");
        Client.Lines($"GET {Far}").Length.ShouldBe(100_000);

        Client.Begin($"GET {Far}", $"GET {Far}");
        (budget.UsedBytes, budget.Waiting).ShouldBe((LimitBytes, 1));
        other.Release();
        Client.AwaitLines().Length.ShouldBe(200_001);
        (budget.UsedBytes, budget.Waiting).ShouldBe((0, 0));
    }
}
