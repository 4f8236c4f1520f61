using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Keys;

/// <summary>The databases after the first 16.</summary>
public sealed class FurtherDatabaseTests
{
    private const string OutOfRange = "ERR DB index is out of range";

    private static readonly int[] Numbers = [0, 15, 16, 17, 32, 255, 256, 1023];

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void Each_database_has_its_own_keys_through_any_node_and_after_moves(string level)
    {
        using var groups = new TestGroups(isBalanced: false, databases: static _ => 1024);
        var (writer, reader) = (groups.Connect("g1-2"), groups.Connect("g2-2"));
        writer.Lines($"CONSISTENCY {level}");
        foreach (var n in Numbers)
        {
            writer.Lines($"SELECT {n}", $"SET s {n} EX 900", $"RPUSH l {n}", $"HSET h f {n}").ShouldBe("OK OK 1 1");
            writer.Lines("HEXPIRE h 800 FIELDS 1 f").ShouldBe("1");
        }

        groups.Rebalance();
        groups.Run(1_000);

        foreach (var n in Numbers)
        {
            reader.Lines($"SELECT {n}", "GET s", "LINDEX l 0", "HGET h f", "DBSIZE").ShouldBe($"OK {n} {n} {n} 3");
            reader.Lines("HPERSIST h FIELDS 1 f").ShouldBe("1");
            reader.Lines("INFO keyspace").ShouldContain($"db{n}:keys=3,expires=1");
        }
        reader.Lines("SELECT 16", "FLUSHDB", "SELECT 32", "DBSIZE", "SELECT 0", "DBSIZE").ShouldBe("OK OK OK 3 OK 3");
        reader.Lines("FLUSHALL", "SELECT 1023", "DBSIZE").ShouldBe("OK OK 0");
    }

    [Fact]
    public void A_pin_gathers_one_database_and_keys_can_be_moved_copied_and_swapped_into_it()
    {
        using var groups = new TestGroups(databases: static _ => 300);
        var client = groups.Connect("g1-2");
        client.Lines("SELECT 299", $"MSET {string.Join(' ', Enumerable.Range(0, 100).Select(n => $"k{n} v"))}");
        foreach (var database in (int[])[299, 43])
        {
            client.Lines($"KVSHARDS PIN {database} \"\" g2").ShouldBe("OK");
            groups.RunUntil(() => groups.Cluster.IsAtRest);
            groups.Run(600);
        }

        groups["g2-1"].Replica.Groups.Self.Keys.ShouldBe(100);
        client.Lines("MOVE k1 43", "COPY k2 c DB 43", "SWAPDB 43 299", "DBSIZE").ShouldBe("1 1 OK 2");
    }

    [Theory]
    [InlineData("g1-2", "1", "OK")]
    [InlineData("g2-2", OutOfRange, OutOfRange)]
    public void The_setting_of_the_clients_node_counts_wherever_a_command_runs(string node, string move, string select)
    {
        using var groups = new TestGroups(databases: static name => name is "g1-2" or "g2-1" ? 64 : 16);
        var (client, key) = (groups.Connect(node), groups.KeyOf(node[..2]));

        client.Lines($"SET {key} v", $"MOVE {key} 64").ShouldEndWith(OutOfRange);
        client.Lines($"MOVE {key} 63").ShouldEndWith(move);
        client.Lines("SELECT 63").ShouldEndWith(select);
    }

    [Theory]
    [InlineData("20")]
    [InlineData("03")]
    public void After_a_SELECT_that_fails_a_transaction_goes_to_the_group_of_its_pin(string database)
    {
        using var groups = new TestGroups();
        var (client, key) = (groups.Connect("g1-2"), groups.KeyOf("g1"));
        client.Lines("KVSHARDS PIN 0 k g2").ShouldBe("OK");
        groups.RunUntil(() => groups.Cluster.IsAtRest);
        groups.Run(600);

        client.Lines("MULTI", $"SELECT {database}", $"SET {key} v", "EXEC").ShouldContain("ERR");

        client.Lines($"GET {key}").ShouldBe("v");
    }

    [Fact]
    public void A_smaller_setting_hides_no_keys()
    {
        using var groups = new TestGroups(databases: static name => name == "g1-2" ? 64 : 16);
        var (key, other) = (groups.KeyOf("g1"), groups.Connect("g2-2"));
        groups.Connect("g1-2").Lines("SELECT 40", $"SET {key} v").ShouldBe("OK OK");
        groups.Run(1_000);

        other.Lines("SELECT 40", $"GET {key}", "CONFIG GET databases").ShouldBe("OK v databases 41");
        other.Lines("SELECT 41").ShouldEndWith(OutOfRange);
    }
}
