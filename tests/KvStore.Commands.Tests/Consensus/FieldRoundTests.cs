using KvStore.Commands.Tests.Hashes;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>The deadlines of fields in rounds.</summary>
[Trait("Category", "Gate")]
public sealed class FieldRoundTests : RoundSpec
{
    [Theory]
    [InlineData("HLEN h", false)]
    [InlineData("HLEN h", true)]
    [InlineData("HGETALL h", true)]
    [InlineData("HSCAN h 0", true)]
    [InlineData("HRANDFIELD h 5", true)]
    [InlineData("COPY h other", true)]
    public void A_field_that_a_round_has_left_out_is_gone_on_a_node_whose_clock_is_behind(string command, bool sweeps)
    {
        Nodes.Net.AheadMs[Nodes["n2"].Replica] = -450;
        Nodes["n1"].Replica.Data.SweepsExpired = sweeps;
        Client.Lines("HSET h a 1 b 2", "HPEXPIRE h 1000 FIELDS 1 a");
        Nodes.Run(1_100);
        OnEachNode("HEXISTS h a")[1].ShouldBe("1");

        Client.Lines(command);

        OnEachNode("HKEYS h").ShouldBe(["b", "b", "b"]);
    }

    [Theory]
    [InlineData("HLEN h", "1", 4)]
    [InlineData("MULTI;HLEN h;EXEC", "OK QUEUED 1", 4)]
    [InlineData("OBJECT ENCODING h", "listpack", 4)]
    [InlineData("HEXISTS h other", "0", 0)]
    public void Many_expired_fields_are_confirmed_in_slices_and_only_if_they_are_listed(
        string command, string reply, int entries)
    {
        Client.Lines(ManyDueFieldsTests.Fill("h"));
        Nodes["n1"].Replica.Data.SweepsExpired = false;
        Nodes.Run(2_500);
        var numbers = new HashSet<long>();
        Nodes.Net.Loses = (_, _, message) =>
        {
            if (message is Mutations mutations)
                numbers.Add(mutations.First);
            return false;
        };

        Client.Lines(command.Split(';')).ShouldBe(reply);

        numbers.Count.ShouldBe(entries);
        Nodes.Run(200);
        Nodes.Net.CheckIdentical();
    }

    // Each round is undone on the leader before it is applied.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_pipelines_get_the_replies_of_a_single_store_as_time_passes(int seed)
    {
        var random = new Random(seed);
        using var alone = new TestStore();
        for (var step = 0; step < 200; step++)
        {
            var lines = Enumerable.Range(0, random.Next(1, 6)).Select(_ => Draw(random)).ToArray();
            var expected = alone.Send(string.Join('\n', lines) + "\n").ReplaceLineEndings(" ").TrimEnd();

            Client.Lines(lines).ShouldBe(expected, $"step {step}: {string.Join("; ", lines)}");

            var beforeMs = Nodes.Net.NowMs;
            Nodes.Run(100 * random.Next(3));
            alone.Replica.Advance(alone.Replica.NowMs + Nodes.Net.NowMs - beforeMs);
        }

        Nodes.Run(20_000);
        Nodes.Net.CheckIdentical();
    }

    private static string Draw(Random random)
    {
        var (key, other, field) = ($"k{random.Next(2)}", $"k{random.Next(2)}", random.Next(20));
        var ms = 50 + (100 * random.Next(random.Next(2) == 0 ? 8 : 80));
        var many = Enumerable.Range(0, field + 1).ToArray();
        return random.Next(24) switch
        {
            0 => $"DEL {key}",
            1 => $"RENAME {key} {other}",
            2 => $"COPY {key} {other} REPLACE",
            3 => $"PEXPIRE {key} {ms}",
            4 => $"PERSIST {key}",
            < 7 => $"HSETEX {key} PX {ms} FIELDS {many.Length} {string.Join(" 1 ", many)} 1",
            < 10 => $"HPEXPIRE {key} {ms} FIELDS 1 {field}",
            < 12 => $"HPERSIST {key} FIELDS 1 {field}",
            < 14 => $"HINCRBY {key} {field} 1",
            < 16 => $"HSET {key} {field} 5",
            < 18 => $"HDEL {key} {field}",
            < 21 => $"HPTTL {key} FIELDS {many.Length} {string.Join(' ', many)}",
            _ => $"HLEN {key}",
        };
    }
}
