using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Removals;

/// <summary>At the default level, no client sees a part of a write.</summary>
public sealed class PartialWriteTests
{
    [Fact]
    public void A_script_that_meets_a_trim_in_an_undeclared_key_is_refused()
    {
        using var nodes = Start(new() { TrimSliceMembers = 10 });
        var client = nodes.Connect("n2");
        client.Lines("RPUSH k " + string.Join(' ', Enumerable.Range(0, 6_000))).ShouldBe("6000");
        nodes["n1"].Removes = false;
        nodes.Connect("n1").Begin("LTRIM k 0 0");

        client.BeginRaw(TestStore.Encode("EVAL", "LLEN k", "0")).AwaitLines().ShouldContain("TRYAGAIN");
    }

    [Fact]
    public void A_read_that_has_passed_its_barrier_sees_no_part_that_a_sync_session_has_brought()
    {
        using var nodes = Start(new() { BacklogBytes = 1024 });
        var (writer, reader, behind) = (nodes.Connect("n1"), nodes.Connect("n3"), nodes["n3"].Replica);
        var keys = Enumerable.Range(0, 200).Select(static i => $"k{i}").ToList();
        string SetAll(char value) => TestStore.Encode(
            ["MSET", .. keys.SelectMany(key => new[] { key, new string(value, 10_000) })]);
        writer.BeginRaw(SetAll('a')).AwaitLines().ShouldBe("+OK");
        reader.Lines("EXISTS k0").ShouldBe("1");
        var clock = behind.Data.NewestClock;

        // The answer to the barrier arrives in the middle of the session.
        nodes.Delays = (to, message) =>
            to == behind && (HasMerged() ? message is TransferChunk : message is LinkSegment);
        reader.Begin("MGET " + string.Join(' ', keys));
        nodes.Run(10);
        nodes.Net.Loses = (_, to, message) => to == behind.Incarnation && message is Mutations;
        foreach (var value in "bcd")
            writer.BeginRaw(SetAll(value)).AwaitLines().ShouldBe("+OK");
        nodes.RunUntil(HasMerged);
        nodes.Run(100);
        (nodes.Delays, nodes.Net.Loses) = (static (_, _) => false, static (_, _, _) => false);

        reader.AwaitLines().Split(' ').Select(static value => value[0]).Distinct().ShouldBe(['d']);
        writer.Lines("INFO commandstats").ShouldContain("cmdstat_mget", customMessage: "the leader must run the read");

        bool HasMerged() => keys.Exists(key => behind.Data.NewestVersion(Encoding.ASCII.GetBytes(key)).Clock > clock);
    }

    private static TestGroups Start(ReplicaSettings settings)
    {
        var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings, static () => new TestScripts());
        nodes.Run(2_000);
        return nodes;
    }
}
