using KvStore.Simulator.Checks;
using KvStore.Simulator.Checks.Collections;

namespace KvStore.Simulator.Tests.Checks;

/// <summary>A consumer group has delivered a stream's only entry in a stable period.</summary>
public sealed class DeliveredOnceTests : IDisposable
{
    private readonly ObservedRun _run = new(isCalm: true);

    public DeliveredOnceTests()
    {
        _run.Start(new ElementsAreDeliveredOnce(_run.View));
        _run.Execute("XADD", "stream:1", "1-*", "f", "v1.1");
        _run.Execute("XGROUP", "CREATE", "stream:1", "group", "0");
        Read();
    }

    public void Dispose() => _run.Dispose();

    [Fact]
    public void The_same_group_must_not_deliver_it_again()
    {
        _run.ExecuteUnseen("XGROUP SETID stream:1 group 0");

        ShouldBeDeliveredTwice();
    }

    [Fact]
    public void A_group_that_merges_in_and_wins_may_deliver_it_once_more()
    {
        _run.ExecuteUnseen("XGROUP DESTROY stream:1 group");
        _run.ExecuteUnseen("XGROUP CREATE stream:1 group 0");
        Read();
        _run.ExecuteUnseen("XGROUP SETID stream:1 group 0");

        ShouldBeDeliveredTwice();
    }

    [Fact]
    public void A_group_that_a_client_could_create_again_must_not_deliver_it()
    {
        _run.ExecuteUnseen("XGROUP DESTROY stream:1 group");
        _run.Execute("XGROUP", "CREATE", "stream:1", "group", "0");

        ShouldBeDeliveredTwice();
    }

    private void Read() => _run.Execute("XREADGROUP", "GROUP", "group", "c0", "COUNT", "2", "STREAMS", "stream:1", ">");

    private void ShouldBeDeliveredTwice() =>
        Should.Throw<InvariantViolationException>(Read).Violation.Message.ShouldContain("delivered twice");
}
