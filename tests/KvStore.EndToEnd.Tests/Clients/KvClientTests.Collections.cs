using KvStore.Client;

namespace KvStore.EndToEnd.Tests.Clients;

/// <content>The typed methods for lists, sets, sorted sets and streams.</content>
public sealed partial class KvClientTests
{
    private static readonly TimeSpan Instant = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task JSON_documents_are_set_merged_read_and_deleted()
    {
        (await _two.JsonSetAsync("json", "$", """{"a":1}""")).ShouldBeTrue();
        (await _two.JsonSetAsync("json", "$.x.y", 1)).ShouldBeFalse();
        (await _two.JsonMergeAsync("json", "$", """{"b":2}""")).ShouldBeTrue();
        (await _two.JsonDeleteAsync("json", "$.a")).ShouldBe(1);
        (await _two.JsonGetAsync("json")).ToString().ShouldBe("""{"b":2}""");
        (await _two.JsonGetManyAsync(["json", "no-json"], "$.b")).ShouldBe(["[2]", default]);
    }

    [Fact]
    public async Task Lists_are_pushed_edited_and_popped()
    {
        (await _two.ListPushManyAsync("list", ["b", "c", "b", "d", "e", "f"])).ShouldBe(6);
        (await _two.ListPushAsync("list", "a", ListEnd.Left)).ShouldBe(7);
        (await _two.ListRemoveAsync("list", "b", count: -1)).ShouldBe(1);
        await _two.ListSetAsync("list", 1, "B");
        await _two.ListTrimAsync("list", 0, -2);
        (await _two.ListRangeAsync("list")).ShouldBe(["a", "B", "c", "d", "e"]);
        (await _two.ListGetAsync("list", -1)).ShouldBe<KvValue>("e");
        (await _two.ListMoveAsync("list", "moved")).ShouldBe<KvValue>("a");
        (await _two.ListPopAsync("list", ListEnd.Right)).ShouldBe<KvValue>("e");
        (await _two.ListPopManyAsync("list", 9)).ShouldBe(["B", "c", "d"]);
        (await _two.ListPopManyAsync("list", 9)).ShouldBeEmpty();
        (await _two.ListLengthAsync("moved")).ShouldBe(1);
    }

    [Fact]
    public async Task Sets_are_changed_combined_and_scanned()
    {
        (await _two.SetAddManyAsync("set1", ["a", "b", "c"])).ShouldBe(3);
        (await _two.SetAddAsync("set2", "b")).ShouldBeTrue();
        (await _two.SetRemoveAsync("set1", ["c", "none"])).ShouldBe(1);
        (await _two.SetContainsAsync("set1", "a")).ShouldBeTrue();
        (await _two.SetLengthAsync("set1")).ShouldBe(2);
        (await _two.SetMembersAsync("set1")).ShouldBe(["a", "b"], ignoreOrder: true);
        (await _two.SetIntersectAsync(["set1", "set2"])).ShouldBe(["b"]);
        (await _two.SetUnionAsync(["set1", "set2"])).ShouldBe(["a", "b"], ignoreOrder: true);
        (await _two.SetDifferenceAsync(["set1", "set2"])).ShouldBe(["a"]);
        (await _two.SetScanAsync("set1", "a*").ToListAsync()).ShouldBe(["a"]);
        (await _two.SetPopAsync("set2")).ShouldBe<KvValue>("b");
    }

    [Fact]
    public async Task Sorted_sets_are_read_by_rank_and_score()
    {
        const double top = double.PositiveInfinity;
        (await _two.SortedSetAddManyAsync("zset", [new("a", 1), new("b", 2), new("x", -top)])).ShouldBe(3);
        (await _two.SortedSetAddAsync("zset", "c", top)).ShouldBeTrue();
        (await _two.SortedSetIncrementAsync("zset", "a", 0.5)).ShouldBe(1.5);
        (await _two.SortedSetScoreAsync("zset", "x")).ShouldBe(-top);
        (await _two.SortedSetScoreAsync("zset", "none")).ShouldBeNull();
        (await _two.SortedSetRemoveByScoreAsync("zset", -top, 0)).ShouldBe(1);
        (await _two.SortedSetRankAsync("zset", "a", descending: true)).ShouldBe(2);
        (await _two.SortedSetCountAsync("zset", 2, top)).ShouldBe(2);
        (await _two.SortedSetRangeAsync("zset", 1)).ShouldBe([new("b", 2), new("c", top)]);
        (await _two.SortedSetRangeByScoreAsync("zset", 0, 2, descending: true, skip: 1)).ShouldBe([new("a", 1.5)]);
        (await _two.SortedSetPopAsync("zset")).ShouldBe([new("a", 1.5)]);
        (await _two.SortedSetRemoveAsync("zset", ["b"])).ShouldBe(1);
        (await _two.SortedSetLengthAsync("zset")).ShouldBe(1);
    }

    [Fact]
    public async Task A_consumer_group_delivers_claims_and_acknowledges_entries()
    {
        (await _two.StreamCreateGroupAsync("stream", "g")).ShouldBeTrue();
        (await _two.StreamCreateGroupAsync("stream", "g")).ShouldBeFalse();
        var first = await _two.StreamAddAsync("stream", new() { ["n"] = 1 });
        var second = await _two.StreamAddAsync("stream", new() { ["n"] = 2 }, maxLength: 5);
        (await _two.StreamRangeAsync("stream", count: 1, descending: true)).Single().Id.ShouldBe(second);
        (await _two.StreamReadAsync("stream", first)).Single()["n"].ShouldBe(2);
        (await _two.StreamReadGroupAsync("stream", "g", "ann")).Select(static e => e.Id).ShouldBe([first, second]);
        (await _two.StreamReadGroupAsync("stream", "g", "ann")).ShouldBeEmpty();
        (await _two.StreamClaimAsync("stream", "g", "bob", TimeSpan.Zero, count: 1)).NextId.ShouldBe(second);
        (await _two.StreamDeleteAsync("stream", [second])).ShouldBe(1);
        (await _two.StreamReadGroupAsync("stream", "g", "ann", pendingAfterId: "0")).Single().Fields.ShouldBeEmpty();
        (await _two.StreamAcknowledgeAsync("stream", "g", [second])).ShouldBe(1);
        var pending = (await _two.StreamPendingAsync("stream", "g")).Single();
        (pending.Id, $"{pending.Consumer}", pending.Deliveries).ShouldBe((first, "bob", 2));
        (await _two.StreamTrimAsync("stream", 0)).ShouldBe(1);
        (await _two.StreamLengthAsync("stream")).ShouldBe(0);
        (await _two.StreamDeleteGroupAsync("stream", "g")).ShouldBeTrue();
    }

    [Fact]
    public async Task Waiting_methods_time_out_or_get_what_another_node_writes()
    {
        var ever = Timeout.InfiniteTimeSpan;
        await _two.StreamCreateGroupAsync("events", "g");
        (await _two.ListWaitPopAsync(["jobs"], Instant)).ShouldBeNull();
        (await _two.ListWaitMoveAsync("jobs", "running", Instant)).IsNull.ShouldBeTrue();
        (await _two.SortedSetWaitPopAsync(["due"], Instant)).ShouldBeNull();
        (await _two.StreamWaitReadAsync("events", "$", Instant)).ShouldBeEmpty();

        var popped = _two.ListWaitPopAsync(["none", "jobs"], ever);
        var moved = _two.ListWaitMoveAsync("jobs", "running", ever);
        var scored = _two.SortedSetWaitPopAsync(["due"], ever);
        var read = _two.StreamWaitReadAsync("events", "0", ever);
        var delivered = _two.StreamWaitReadGroupAsync("events", "g", "ann", ever);
        await _one.ListPushManyAsync("jobs", ["job", "job"]);
        await _one.SortedSetAddAsync("due", "m", 2.5);
        var id = await _one.StreamAddAsync("events", new() { ["n"] = 1 });

        (await popped).ShouldBe(("jobs", "job"));
        (await moved).ShouldBe<KvValue>("job");
        (await scored).ShouldBe(("due", "m", 2.5));
        (await read).Single().Id.ShouldBe(id);
        (await delivered).Single().Id.ShouldBe(id);
    }
}
