using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Storage.Cold;

namespace KvStore.Commands.Tests.Cold;

/// <summary>Three nodes on which every value is cold.</summary>
public sealed class ColdClusterTests : RoundSpec
{
    public ColdClusterTests()
        : base(ColdFolder.AllCold)
    {
        Nodes.OpenColdFolders("n1", "n2", "n3");
        Client.Resp("SET k precious", "HSET h f first g precious", "JSON.SET j $ [\"precious\"]")
            .ShouldBe("+OK :2 +OK");
        Nodes.Run(500);
    }

    private ColdTier Leader => Nodes["n1"].Replica.Cold;

    [Theory]
    [InlineData("one")]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_write_that_waits_for_the_disk_holds_up_no_other(string level)
    {
        var (slow, other) = (Connect("n1", level), Connect("n2", level));
        Nodes["n1"].Folder!.IsStalled = true;

        slow.Begin("APPEND k !");
        other.Lines("INCR n", "SET k replaced").ShouldBe("1 OK");
        Nodes.Run(200);

        slow.IsWaiting.ShouldBeTrue();
        Nodes["n1"].Folder!.IsStalled = false;
        slow.AwaitLines().ShouldBe("9");
    }

    [Theory]
    [InlineData("leader", "GET k", "precious")]
    [InlineData("leader", "HGET h g", "precious")]
    [InlineData("linearizable", "APPEND k !", "9")]
    [InlineData("linearizable", "JSON.ARRAPPEND j . 1", "2")]
    public void A_peer_supplies_a_damaged_value(string level, string command, string reply)
    {
        Nodes["n1"].Folder!.Damage("precious");

        Connect("n1", level).Lines(command).ShouldBe(reply);

        (Leader.Counters.Repaired, Leader.Damaged).ShouldBe((1, 0));
    }

    [Theory]
    [InlineData("leader", "GET k", "k")]
    [InlineData("leader", "MGET missing k", "k")]
    [InlineData("leader", "HGETDEL h FIELDS 2 f g", "h")]
    [InlineData("linearizable", "RENAME h other", "h")]
    [InlineData("linearizable", "JSON.GET j", "j")]
    public void Without_a_sound_copy_the_error_names_the_key_and_nothing_changes(
        string level, string command, string key)
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");

        Connect("n1", level).Lines(command).ShouldContain($"IOERR the value of key '{key}' can't be read: log-");

        Client.Lines("EXISTS k h j", "HGET h f").ShouldBe("3 first");
    }

    [Fact]
    public void A_transaction_that_meets_a_damaged_value_is_rolled_back()
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");

        Connect("n1", "leader").Lines("MULTI", "SET h x", "GET k", "EXEC").ShouldContain("IOERR");

        Client.Lines("HGET h f").ShouldBe("first");
    }

    [Fact]
    public void A_snapshot_fails_at_a_damaged_value_until_that_is_replaced()
    {
        var folder = Nodes["n1"].Folder!;
        Client.Lines("DEL h j");
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");

        Should.Throw<UnreadableValueException>(folder.Snapshot);
        folder.EndSnapshot(isPublished: false);
        Client.Lines("SET k new");
        Nodes.Run(200);
        folder.Snapshot();

        (Leader.Damaged, Client.Lines("GET k")).ShouldBe((0, "new"));
    }

    [Fact]
    public void The_error_of_a_backup_names_no_key_since_the_status_may_show_it()
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");

        Connect("n1", "one").Lines("KVDATA EXPORT 0").ShouldContain("IOERR a cold value can't be read");
    }

    [Theory]
    [InlineData("PEXPIRE k 1000", "PERSIST k", "GET k")]
    [InlineData("PEXPIRE h 1000", "PERSIST h", "HGET h g")]
    [InlineData("HPEXPIRE h 99000 FIELDS 1 f; PEXPIRE h 1000", "PERSIST h", "HGET h g")]
    public void A_value_that_cannot_be_read_when_its_late_renewal_commits_does_not_look_absent(
        string expiry, string renewal, string read)
    {
        Client.Lines(expiry.Split("; ")).ShouldEndWith("1");
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");
        ProposeOnly(Client, renewal);
        Nodes.Run(1_500);
        Heal();
        Client.AwaitLines().ShouldEndWith("1");

        Client.Lines(read).ShouldContain("IOERR");

        Nodes["n2"].Folder!.Damage("qrecious");
        Nodes.Run(1_000);
        Client.Lines(read).ShouldBe("precious");
    }

    [Fact]
    public void A_fault_that_passes_heals_without_a_peer()
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");
        var client = Connect("n1", "leader");
        client.Lines("GET k").ShouldContain("IOERR");

        Nodes["n1"].Folder!.Damage("qrecious");
        Nodes.Run(1_000);

        (Leader.Damaged, client.Lines("GET k")).ShouldBe((0, "precious"));
    }
}
