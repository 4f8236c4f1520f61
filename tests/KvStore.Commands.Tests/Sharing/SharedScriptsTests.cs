namespace KvStore.Commands.Tests.Sharing;

/// <summary>The script cache across nodes. A test script's digest is its length.</summary>
public sealed class SharedScriptsTests
{
    private readonly LinkedNodes _nodes = new(3);

    [Fact]
    public void A_node_that_joins_gets_the_scripts_of_a_node_that_is_gone()
    {
        _nodes[0].Load("PING");
        _nodes.Settle();
        _nodes.Stop(_nodes[0]);

        var joined = _nodes.Start();
        _nodes.Settle();

        joined.ScriptTexts.ShouldBe(["PING"]);
    }

    [Fact]
    public void A_loaded_script_is_kept_by_the_peers_and_by_a_node_that_joins()
    {
        _nodes[0].Load("PING");
        _nodes[0].Scripts.Keep(_nodes[0].Scripts.All.Single());
        _nodes[0].Load("DBSIZE");
        _nodes.Settle();
        _nodes.Stop(_nodes[0]);

        var joined = _nodes.Start();
        _nodes.Settle();

        joined.Scripts.All.Where(static s => s.IsKept).ShouldHaveSingleItem().Text.Length.ShouldBe(4);
    }

    [Fact]
    public void A_known_script_is_not_announced_again()
    {
        _nodes[0].Load("PING");
        _nodes.Settle();

        _nodes.Nodes.ForEach(static node => node.Load("PING"));
        _nodes.Tick();

        _nodes.InFlight.ShouldBeEmpty();
    }

    [Fact]
    public void A_script_that_reached_only_one_peer_before_its_node_died_reaches_the_other()
    {
        var missed = _nodes[2];
        _nodes[0].Load("PING");
        _nodes.Settle(loses: update => update.Receiver == missed.Id);

        _nodes.Stop(_nodes[0]);
        _nodes.Settle();

        missed.ScriptTexts.ShouldBe(["PING"]);
    }

    [Fact]
    public void A_flush_removes_a_script_from_a_node_whose_clock_is_ahead()
    {
        _nodes[0].ClockAheadMs = 60_000;
        _nodes[0].Load("PING");
        _nodes.Settle();

        _nodes[1].Scripts.Flush();
        _nodes.Settle();

        _nodes.Nodes.ShouldAllBe(static node => node.Scripts.Count == 0);
    }

    [Fact]
    public void A_script_that_arrives_after_its_flush_is_ignored()
    {
        var (loader, late) = (_nodes[0], _nodes[2]);
        loader.Load("PING");
        _nodes.Settle(loses: update => update.Receiver == late.Id);
        _nodes[1].Scripts.Flush();
        _nodes.Settle();

        _nodes.Heal();

        late.ScriptTexts.ShouldBeEmpty();
    }

    [Fact]
    public void A_node_that_missed_a_flush_brings_back_only_its_later_scripts()
    {
        _nodes[0].Load("PING");
        _nodes.Settle();
        _nodes[2].See();
        _nodes[0].Scripts.Flush();
        _nodes.Settle();
        _nodes.Tick();
        _nodes[2].Load("DBSIZE");

        _nodes.SeeAll();
        _nodes.Heal();

        foreach (var node in _nodes.Nodes)
            node.ScriptTexts.ShouldBe(["DBSIZE"]);
    }
}
