namespace KvStore.Commands.Tests.Strings;

public sealed class VersionTests
{
    [Fact]
    public void A_write_tells_the_version_that_the_next_one_asks_for()
    {
        using var store = new TestStore();
        var version = store.Send("SET k 1 VERSION\n").Trim();
        store.Send("GETV k\n").ShouldBe($"1\n{version}\n\n");
        var next = store.Send($"SET k 2 IFVERSION {version} VERSION\n").Trim();
        store.Send($"SET k 3 IFVERSION {version} VERSION\nGETV k\n").ShouldBe($"(nil)\n2\n{next}\n\n");
        store.Send("SET k 4 GET VERSION\nSET k 5 PXAT 1 VERSION\n").ShouldBe("ERR syntax error\n0\n");
    }

    [Fact]
    public void A_key_is_set_only_where_it_has_the_version_that_was_read()
    {
        using var store = new TestStore();
        store.Send("GETV k\nSET k a IFVERSION 1\nSET k a IFVERSION 0\n").ShouldBe("(nil)\n(nil)\nOK\n");
        var version = VersionOf(store, "k");
        store.Send($"SET k b IFVERSION {version - 1}\nSET k b IFVERSION 0\nGET k\n").ShouldBe("(nil)\n(nil)\na\n");
        store.Send($"SET k b IFVERSION {version} GET\nGET k\n").ShouldBe("a\nb\n");
        VersionOf(store, "k").ShouldBeGreaterThan(version);
        store.Send("DEL k\nSET k c IFVERSION 0\n").ShouldBe("1\nOK\n");
    }

    [Theory]
    [InlineData("SET k v IFVERSION", "ERR syntax error")]
    [InlineData("SET k v IFVERSION 1 NX", "ERR syntax error")]
    [InlineData("SET k v XX IFVERSION 1", "ERR syntax error")]
    [InlineData("SET k v IFVERSION one", "ERR value is not an integer or out of range")]
    [InlineData("HSET h f v\nSET h v IFVERSION 0", "1\n(nil)")]
    public void What_is_no_version_sets_nothing(string lines, string replies)
    {
        using var store = new TestStore();
        store.Send(lines + "\nGET k\n").ShouldBe(replies + "\n(nil)\n");
    }

    [Fact]
    public void A_value_is_replaced_only_where_it_is_the_expected_one_and_keeps_its_time_to_live()
    {
        using var store = new TestStore();
        store.Send("CAS k a b\nSET k a EX 100\nCAS k b c\nCAS k a b\nGET k\nTTL k\n")
            .ShouldBe("0\nOK\n0\n1\nb\n100\n");
    }

    [Fact]
    public void A_lock_is_offered_where_it_is_one()
    {
        using var store = new TestStore();
        const string error = "requires level linearizable: send CONSISTENCY WRITE linearizable first\n";
        store.Send("LOCK l 1000\nUNLOCK l 1\n").ShouldBe($"ERR 'lock' {error}ERR 'unlock' {error}");
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    private static long VersionOf(TestStore store, string key) =>
        long.Parse(store.Send($"GETV {key}\n").Split('\n')[1], System.Globalization.CultureInfo.InvariantCulture);
}
