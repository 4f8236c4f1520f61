using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Sorting;

/// <summary>The cases of SORT that the differential test leaves out.</summary>
public sealed class SortTests
{
    private const string Denied = "option of SORT denied due to insufficient ACL permissions.";

    [Theory]
    [InlineData("SORT s BY w* ALPHA", "2 10 3")]
    [InlineData("SORT s BY w* ALPHA DESC LIMIT 0 2", "3 10")]
    [InlineData("SORT s BY nosort", "2 3 10")]
    public void Missing_weights_come_first_and_an_unsorted_set_of_integers_ascends(string command, string expected)
    {
        using var store = new TestStore();
        store.Send("SADD s 10 3 2\nMSET w3 b w10 a\n");
        Line(store, command).ShouldBe(expected);
    }

    [Theory]
    [InlineData("~s", "SORT s BY nosort", "1")]
    [InlineData("~s ~w*", "SORT s BY w*", "ERR BY " + Denied)]
    [InlineData("~s %W~*", "SORT_RO s GET w*", "ERR GET " + Denied)]
    [InlineData("%R~*", "SORT s BY w* GET w*", "7")]
    [InlineData("~s (%R~* +sort)", "SORT s GET w*", "7")]
    [InlineData("~s (%R~* +get)", "SORT s GET w*", "ERR GET " + Denied)]
    [InlineData("~s ~d (%R~* +sort)", "SORT s GET w* STORE d", "ERR GET " + Denied)]
    [InlineData("~s ~d", "SORT s STORE e STORE d", "1")]
    [InlineData("~s ~d", "SORT s STORE d STORE e", "ERR NOPERM")]
    [InlineData("~s ~by", "SORT s STORE by STORE e", "ERR NOPERM")]
    public void Patterns_need_one_set_of_rules_that_allows_the_call_and_reading_all_keys(
        string rules, string command, string expected)
    {
        using var store = new TestStore();
        store.Send($"SADD s 1\nSET w1 7\nACL SETUSER u on nopass +@all {rules}\nAUTH u x\n")
            .ShouldBe("1\nOK\nOK\nOK\n");
        Line(store, command).ShouldStartWith(expected);
    }

    [Theory]
    [InlineData("SORT l GET w*", "ERR reply exceeds kv.limits.reply (100000 bytes)")]
    [InlineData("SORT l GET w* STORE l", "ERR the list to store exceeds kv.limits.reply (100000 bytes)")]
    [InlineData("SORT l LIMIT 0 1 GET w* STORE l", "ERR string exceeds maximum allowed size (proto-max-bulk-len)")]
    public void A_result_beyond_a_limit_is_refused_and_stores_nothing(string command, string expected)
    {
        using var store = new TestStore(new RequestLimits { MaxReplyBytes = 100_000, MaxValueBytes = 1000 });
        store.Resp(["RPUSH", "l", .. Enumerable.Repeat("1", 200)]);
        store.Resp("SET", "w1", new string('v', 1000));
        Line(store, command).ShouldBe(expected);
        Line(store, "LLEN l").ShouldBe("200");
    }

    [Fact]
    public void A_follower_sorts_by_its_own_earlier_writes_and_reads_the_stored_list()
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Follower, "SADD s a b", "MSET wa 2 wb 1", "SORT s BY w* STORE l", "LINDEX l 0")
            .ShouldBe("2 OK 2 b");
    }

    private static string Line(TestStore store, string command) =>
        store.Send(command + "\n").TrimEnd().Replace('\n', ' ');
}
