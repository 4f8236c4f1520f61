using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>A draft changes the state outside the keyspace exactly if it is committed.</summary>
public sealed class DraftEffectTests : RoundSpec
{
    public DraftEffectTests()
    {
        Nodes["n1"].Turn(() => Nodes["n1"].Replica.Definitions.PutIndexes(("index", "text")));
        Nodes["n1"].Turn(() => Nodes["n1"].Replica.Definitions.PutLibraries(("lib", "code")));
        Client.Lines("SET k v").ShouldBe("OK");
        Nodes.Run(100);
    }

    private IEnumerable<string> Defined => Nodes.Hosts.Select(static host => host.Replica.Definitions.Current)
        .Select(static set => string.Join(' ', set.Indexes.Concat(set.Libraries).Select(static d => d.Name)))
        .Distinct(StringComparer.Ordinal);

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("MULTI\nFLUSHALL\nEXEC")]
    [InlineData("MULTI\nFLUSHDB\nFUNCTION FLUSH\nEXEC")]
    public void An_entry_that_is_never_committed_changes_no_definition(string commands)
    {
        var client = Propose<Accept>(commands);
        Isolate("n1");
        client.AwaitLines().ShouldContain("TIMEOUT");
        Client.Lines("SET other v").ShouldBe("OK");

        Heal();
        Nodes.Run(3_000);

        Client.Lines("GET k").ShouldBe("v");
        Defined.ShouldBe(["index lib"]);
    }

    [Theory]
    [InlineData("FLUSHALL", "lib")]
    [InlineData("MULTI\nFLUSHALL\nEXEC", "lib")]
    [InlineData("MULTI\nFLUSHDB\nFUNCTION FLUSH\nEXEC", "")]
    public void A_later_leader_commits_the_definitions_with_the_entry(string commands, string left)
    {
        Propose<Accepted>(commands);
        Defined.ShouldBe(["index lib"]);

        Nodes.Net.Kill(Nodes["n1"].Replica);
        Heal();

        Client.Lines("EXISTS k").ShouldBe("0");
        Nodes.Run(100);
        Defined.ShouldBe([left]);
    }

    [Fact]
    public void A_flush_of_scripts_is_visible_only_in_its_draft_until_the_commit()
    {
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2"], null, static () => new TestScripts());
        nodes.Run(2_000);
        var (writer, reader) = (nodes.Connect("n1"), nodes.Connect("n1"));
        var exists = $"SCRIPT EXISTS {reader.Lines("SCRIPT LOAD a", "SCRIPT LOAD bb")}";
        writer.Lines("CONSISTENCY linearizable", "SET k v");
        nodes.Net.Loses = static (_, _, message) => message is Accept;

        writer.Begin("MULTI", "INCR n", "SCRIPT FLUSH", "SCRIPT LOAD bb", exists, "EXEC");
        nodes.RunUntil(() => nodes["n1"].Replica.Quorum.Sequencer.HasTail);
        reader.Resp(exists).ShouldBe("*2 :1 :1");
        nodes.Net.Loses = static (_, _, _) => false;

        writer.AwaitLines().ShouldEndWith(" 0 1");
        reader.Resp(exists).ShouldBe("*2 :0 :1");
    }

    [Theory]
    [InlineData("SCRIPT FLUSH", "TIMEOUT")]
    [InlineData("SCRIPT LOAD a", "TIMEOUT")]
    [InlineData("EVAL PING 0", "PONG 1")]
    public void A_later_leader_does_not_acknowledge_a_change_of_scripts(string command, string reply)
    {
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], null, static () => new TestScripts());
        nodes.Run(2_000);
        var writer = nodes.Connect("n3");
        writer.Lines("CONSISTENCY linearizable", "SET n 0");
        nodes.Net.Loses = static (_, _, message) => message is Accepted;
        writer.Begin("MULTI", command, "INCR n", "EXEC");
        nodes.Run(100);

        nodes.Net.Crash(nodes["n1"].Replica);
        nodes.Net.Loses = static (_, _, _) => false;

        writer.AwaitLines().ShouldContain(reply);
        writer.Lines("GET n").ShouldBe("1");
    }

    private TestClient Propose<TLost>(string commands)
    {
        var client = Connect("n1");
        Nodes.Net.Loses = static (_, _, message) => message is TLost;
        client.Begin(commands);
        Nodes.Run(300);
        Nodes["n1"].Replica.Quorum.Sequencer.HasTail.ShouldBeTrue();
        return client;
    }
}
