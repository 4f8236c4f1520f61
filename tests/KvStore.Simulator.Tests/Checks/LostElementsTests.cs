using KvStore.Simulator.Checks.Collections;

namespace KvStore.Simulator.Tests.Checks;

public sealed class LostElementsTests : IDisposable
{
    private const string Timeout = "-TIMEOUT the command may have been applied\r\n";

    private readonly ObservedRun _run = new();

    public LostElementsTests() => _run.Start(new ElementsAreDeliveredOnce(_run.View));

    private string? Lost => LostElements.Find(_run.View, new HashSet<long>());

    public void Dispose() => _run.Dispose();

    [Fact]
    public void A_blocking_pop_that_was_answered_excuses_no_loss()
    {
        _run.Execute("RPUSH", "queue:0", "v1.1", "v1.2");
        var pop = _run.Call("BLPOP", "queue:0", "0");
        _run.ExecuteUnseen("LPOP queue:0 2");
        _run.Return(pop, "*2\r\n$7\r\nqueue:0\r\n$4\r\nv1.2\r\n");

        Lost.ShouldNotBeNull().ShouldContain("queue:0 lost an element");
    }

    [Fact]
    public void A_waiter_whose_leader_is_lost_excuses_one_element_that_is_pushed_later()
    {
        _run.Execute("RPUSH", "queue:0", "v1.1");
        var pop = _run.Call("BLPOP", "queue:0", "0");
        _run.Execute("RPUSH", "queue:0", "v1.2", "v1.3");
        _run.ExecuteUnseen("LPOP queue:0 3");
        _run.View.Cluster.WaitersOrphanedAt.Add(_run.View.Now);
        _run.Return(pop, "*-1\r\n");
        var (excuses, numbers) = (new List<string>(), _run.View.Elements.Last.Keys.Order().ToList());

        LostElements.Find(_run.View, numbers[..2].ToHashSet(), excuses.Add).ShouldBeNull();
        excuses.ShouldHaveSingleItem();
        LostElements.Find(_run.View, numbers[..1].ToHashSet()).ShouldNotBeNull();
        LostElements.Find(_run.View, numbers[1..].ToHashSet()).ShouldNotBeNull().ShouldContain("v1.1");
    }

    [Fact]
    public void A_pop_with_an_unknown_outcome_excuses_one_element()
    {
        _run.Return(_run.Call("BLPOP", "queue:0", "0"), Timeout);
        PushAndLose("queue:0", "v1.1");
        Lost.ShouldBeNull();

        PushAndLose("queue:0", "v1.2");

        Lost.ShouldNotBeNull().ShouldContain("v1.2");
    }

    [Fact]
    public void An_abandoned_wait_that_its_node_has_dropped_excuses_no_loss()
    {
        var pop = _run.Call("BLPOP", "queue:0", "0");
        PushAndLose("queue:0", "v1.1");
        Lost.ShouldBeNull();

        pop.EndUnread(_run.View.Now, reply: null);

        Lost.ShouldNotBeNull();
    }

    [Fact]
    public void A_pop_of_two_keys_is_kept_for_the_key_that_has_no_other_excuse()
    {
        _run.Return(_run.Call("BLPOP", "queue:0", "queue:1", "0"), Timeout);
        _run.Return(_run.Call("BLPOP", "queue:0", "0"), Timeout);
        PushAndLose("queue:0", "v1.1");
        PushAndLose("queue:1", "v1.2");

        Lost.ShouldBeNull();
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_trim_excuses_as_many_entries_as_it_reports(int reported, bool isLost)
    {
        _run.Execute("XADD", "stream:1", "1-*", "f", "v1.1");
        _run.Execute("XADD", "stream:1", "1-*", "f", "v1.2");
        var trim = _run.Call("XTRIM", "stream:1", "MAXLEN", "0");
        _run.ExecuteUnseen("XTRIM stream:1 MAXLEN 0");
        _run.Return(trim, $":{reported}\r\n");

        (Lost is not null).ShouldBe(isLost);
    }

    private void PushAndLose(string key, string element)
    {
        _run.Execute("RPUSH", key, element);
        _run.ExecuteUnseen($"LPOP {key}");
    }
}
