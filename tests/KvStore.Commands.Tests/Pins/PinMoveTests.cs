namespace KvStore.Commands.Tests.Pins;

[Trait("Category", "Gate")]
public sealed class PinMoveTests : PinSpec
{
    [Fact]
    public void A_pin_gathers_its_keys_moves_them_and_lets_them_go()
    {
        Fill([.. Keys("q:", 200), .. Keys("q:x", 50), Near, Far]);
        var spread = StoredIn("g1");
        Shards("PIN 0 q: g2");
        (StoredIn("g1"), StoredIn("g2")).ShouldBe((1, 251));
        Shards("PIN 0 q:x g1");
        (StoredIn("g1"), StoredIn("g2")).ShouldBe((51, 201));
        Shards("PIN 0 q: g1");
        (StoredIn("g1"), StoredIn("g2")).ShouldBe((251, 1));
        Shards("UNPIN 0 q:x");
        Client.Lines("KVSHARDS STATUS").ShouldContain("db 0 'q:' | g1 | pinned | 250 keys");
        Shards("UNPIN 0 q:");
        Groups.Cluster.Map.Pins.IsEmpty.ShouldBeTrue();
        (StoredIn("g1"), StoredIn("g2")).ShouldBe((spread, 252 - spread));
    }

    [Fact]
    public void Transactions_over_two_pins_work_throughout_a_drain_and_a_rebalance()
    {
        Fill([.. Keys("a:", 100), .. Keys("k", 100)]);
        Shards("PIN 0 a: g2");
        Shards("PIN 0 b:");
        var count = 0;
        foreach (var plan in (string[])["DRAIN g2", "UNDRAIN g2"])
        {
            Client.Lines($"KVSHARDS START THROTTLE 200 {plan}").ShouldBe("OK");
            for (var end = count + 2_000; !Groups.Cluster.IsAtRest; Groups.Tick())
            {
                (++count).ShouldBeLessThan(end);
                Client.Lines("MULTI", "INCR b:n", $"EXISTS {string.Join(' ', Keys("a:", 100))}", "EXEC", "DBSIZE")
                    .ShouldEndWith($" {count} 100  201");
            }
            Groups.Run(600);
        }
        count.ShouldBeGreaterThan(2);
        Groups.Cluster.Map.Pins.All.ShouldAllBe(static pin => pin.Group == "g1");
    }

    [Fact]
    public void A_waiter_follows_its_pin()
    {
        Shards("PIN 0 q: g2");
        var waiter = Groups.Connect("g2-2");
        waiter.Begin("BLPOP q:a q:b 0");
        Shards("PIN 0 q: g1");
        Client.Lines("RPUSH q:b job").ShouldBe("1");
        waiter.AwaitLines().ShouldBe("q:b job");
    }

    [Fact]
    public void A_scan_begins_a_range_again_when_its_keys_move_to_a_group_that_it_has_passed()
    {
        string[] keys = [.. Keys("a:", 600), .. Keys("b:", 600)];
        Fill(keys);
        Shards("PIN 0 a: g2");
        Shards("PIN 0 b: g2");
        var found = ScanAll(cursor =>
        {
            // Only g2's part of the first range is left.
            if (cursor != "0" && Groups.Cluster.Map.Pins.Find(0, "a:")!.Group == "g2")
                Shards("PIN 0 a: g1");
            return Client.Lines($"SCAN {cursor} COUNT 100").Replace(" (empty)", "");
        });
        keys.Except(found).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_scan_finds_every_key_while_pins_come_and_go(int seed)
    {
        var random = new Random(seed);
        string[] keys = [.. Keys("q:", 600), .. Keys("k", 600)];
        string[] changes = ["PIN 0 q: g1", "PIN 0 q: g2", "PIN 0 q:1 g1", "UNPIN 0 q:", "PIN 0 k g2", "PIN 0 q:1 g2"];
        Fill(keys);
        var next = 0;
        var found = ScanAll(cursor =>
        {
            if (next < changes.Length && random.Next(10) == 0)
                Shards(changes[next++]);
            return Client.Lines($"SCAN {cursor} COUNT 5").Replace(" (empty)", "");
        });
        next.ShouldBeGreaterThan(3);
        keys.Except(found).ShouldBeEmpty();
    }
}
