using KvStore.Node.Gateway;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Tests.Gateway;

public sealed class ReadAheadTests
{
    private readonly MemoryBudget _budget = new(64 << 20);

    [Theory]
    [InlineData(true, 32)]
    [InlineData(false, 3)]
    public void A_client_that_does_not_read_is_read_further_if_it_has_logged_in(bool isLoggedIn, int mebibytes)
    {
        var ahead = new ReadAhead(_budget);
        Fill(ahead).ShouldBe(3);
        ahead.OnStuck(isLoggedIn);
        Fill(ahead).ShouldBe(mebibytes);

        ahead.Close();
        ahead.Add(1 << 20);
        _budget.UsedBytes.ShouldBe(0);
    }

    [Fact]
    public void Pipelines_take_turns_at_exceeding_their_share()
    {
        var (first, second) = (new ReadAhead(_budget), new ReadAhead(_budget));
        FillStuck(first).ShouldBe(32);
        FillStuck(second).ShouldBe(3);
        Fill(new ReadAhead(_budget)).ShouldBe(1);

        first.Add(-first.HeldBytes);
        FillStuck(second).ShouldBe(32);
    }

    private static long FillStuck(ReadAhead ahead)
    {
        Fill(ahead);
        ahead.OnStuck(isLoggedIn: true);
        return Fill(ahead);
    }

    private static long Fill(ReadAhead ahead)
    {
        while (ahead.HasRoom)
            ahead.Add(1 << 20);
        return ahead.HeldBytes >> 20;
    }
}
