using KvStore.Commands.Tests.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Tiering;

namespace KvStore.Commands.Tests.Cold;

/// <summary>The leader's reads hang or fail, on three nodes on which every value is cold.</summary>
public sealed class SickDiskTests : RoundSpec
{
    // No argument names its key, so nothing fetches it ahead. Like pcall, these scripts go on after an error.
    private const string Script = "EVAL \"INCR n\\nGET key1\" 0";
    private const string Sort = "SORT_RO list GET key*";

    public SickDiskTests()
        : base(ColdFolder.AllCold, hasScripts: true)
    {
        Nodes.OpenColdFolders("n1", "n2", "n3");
        Client.Resp("SET key1 precious", "RPUSH list 1", "JSON.SET j $ [\"precious\"]").ShouldBe("+OK :1 +OK");
        Nodes.Run(500);
    }

    private ColdTier Leader => Nodes["n1"].Replica.Cold;

    private ColdFolder Disk => Nodes["n1"].Folder!;

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_peer_supplies_a_value_whose_read_hangs(string level)
    {
        Disk.IsStalled = true;

        Connect("n2", level).Lines("APPEND key1 !").ShouldBe("9");

        (Leader.Counters.SlowReads, Leader.Counters.Repaired, Leader.Damaged).ShouldBe((1, 1, 0));
        Leader.TakeFinding().ShouldBeNull("the file is not known to be damaged");
        Nodes.Hosts.Sum(static host => host.Replica.Cold.Counters.BlockingReads).ShouldBe(0);
    }

    [Fact]
    public void A_read_is_overdue_until_the_disk_answers_and_no_error_comes_meanwhile()
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.IsStalled = true;

        var client = Connect("n1", "leader").Begin("GET key1");
        Nodes.Run(6_000);
        client.IsWaiting.ShouldBeTrue();
        Leader.Counters.OverdueMs.ShouldBeGreaterThan(5_000);
        Disk.IsStalled = false;

        client.AwaitLines().ShouldBe("precious");
        Nodes.Run(200);
        (Leader.Counters.OverdueMs, Leader.Damaged).ShouldBe((0, 0));
    }

    [Theory]
    [InlineData("n1", "leader", "INCR n;" + Sort, "1 precious")]
    [InlineData("n1", "leader", "INCR n;SORT list GET key* STORE sorted", "1 1")]
    [InlineData("n1", "leader", "MULTI;INCR n;" + Sort + ";EXEC", "1 precious")]
    [InlineData("n1", "leader", "INCR n;MULTI;" + Sort + ";SELECT 1;EXEC", "precious OK")]
    [InlineData("n2", "leader", "WATCH n;MULTI;INCR n;" + Sort + ";EXEC", "1 precious")]
    [InlineData("n2", "leader", Script, "precious")]
    [InlineData("n2", "linearizable", "INCR n;SORT list GET key* STORE sorted", "1 1")]
    [InlineData("n2", "linearizable", "WATCH n;MULTI;INCR n;" + Sort + ";EXEC", "1 precious")]
    [InlineData("n1", "linearizable", Script, "precious")]
    public void A_request_that_meets_damage_runs_again_after_the_repair_and_counts_once(
        string node, string level, string commands, string replies)
    {
        Disk.Damage("precious");

        Connect(node, level).Lines(commands.Split(';')).ShouldEndWith(replies);

        (Client.Lines("GET n"), Leader.Counters.Repaired).ShouldBe(("1", 1));
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_watch_covers_the_wait_for_the_repair(string level)
    {
        Disk.Damage("precious");
        Nodes.Net.Loses = static (_, _, message) => message is ValuesReply;
        var client = Connect("n1", level).Begin("WATCH n", "MULTI", "INCR n", Sort, "EXEC");
        Nodes.RunUntil(() => Leader.Damaged > 0);

        Connect("n1", level).Lines("SET n 7").ShouldBe("OK");
        Heal();

        client.AwaitLines().ShouldNotContain("precious");
        Client.Lines("GET n").ShouldBe("7");
    }

    [Fact]
    public void A_transaction_with_an_effect_that_stays_is_not_repeated()
    {
        Disk.Damage("precious");

        Connect("n1", "leader").Lines("MULTI", "PUBLISH news once", Sort, "EXEC").ShouldContain("IOERR");
    }

    [Theory]
    [InlineData("leader", Script)]
    [InlineData("linearizable", Script)]
    [InlineData("leader", "EVAL \"GET key1\\nGET n\" 0")]
    public void A_script_cannot_catch_the_error_of_a_value_that_no_peer_has(string level, string script)
    {
        DamageEverywhere();

        Connect("n1", level).Lines(script).ShouldStartWith("ERR IOERR the value of key 'key1'");

        Client.Lines("EXISTS n").ShouldBe("0");
    }

    [Theory]
    [InlineData("JSON.SET j $ [1]", "[1]")]
    [InlineData("JSON.SET j . [1] XX", "[1]")]
    [InlineData("JSON.MSET j $ [1] other $ [2]", "[1]")]
    [InlineData("JSON.DEL j", "$-1")]
    public void A_damaged_document_is_replaced_without_a_read(string command, string document)
    {
        DamageEverywhere();
        var client = Connect("n1", "leader");

        client.Resp(command).ShouldNotContain("ERR");

        Leader.Counters.Reads.ShouldBe(0);
        client.Resp("JSON.GET j").ShouldEndWith(document);
    }

    [Fact]
    public void Patience_begins_when_a_value_is_asked_for()
    {
        const int count = 1_000;
        var keys = Enumerable.Range(0, count).Select(static i => $"many{i}").ToList();
        Client.Lines($"MSET {string.Join(" dear ", keys)} dear").ShouldBe("OK");
        Nodes.Run(500);
        Disk.Damage("dear");
        // The first requests are lost, so the others wait for their turn.
        Nodes.Net.Loses = static (_, _, message) => message is ValuesRequest;

        var client = Connect("n1", "leader").Begin($"MGET {string.Join(' ', keys)}");
        Nodes.Run(1_400);
        Heal();

        client.AwaitLines().ShouldBe(string.Join(' ', Enumerable.Repeat("dear", count)));
    }

    [Fact]
    public void Much_damage_beyond_what_a_command_fetches_ahead_is_repaired_at_once()
    {
        const int fetched = 8_192, damaged = 100;
        var fields = Enumerable.Range(0, fetched + damaged)
            .Select(static i => $"f{i:d5} {(i < fetched ? "v" : "dear")}");
        var client = Connect("n1", "leader");
        foreach (var part in fields.Chunk(2_000))
            client.Lines($"HSET large {string.Join(' ', part)}");
        Nodes.Run(500);
        Disk.Damage("dear");

        client.Lines("COPY large copy", "HLEN copy").ShouldBe($"1 {fetched + damaged}");

        Leader.Counters.Repaired.ShouldBe(damaged);
    }

    private void DamageEverywhere()
    {
        foreach (var host in Nodes.Hosts)
            host.Folder!.Damage("precious");
    }
}
