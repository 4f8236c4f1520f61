namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed class CommandFamilyTests(ProtectedNode node)
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset FarFuture = DateTimeOffset.UnixEpoch.AddYears(200);

    private readonly KvClient _kv = node.Client;

    [Fact]
    public async Task A_URL_logs_in_and_selects_its_database()
    {
        await using var other = new KvClient(node.Url + "/3");
        await other.SetAsync("third", 1);

        (await other.CountKeysAsync()).ShouldBe(1);
        (await _kv.ExistsAsync("third")).ShouldBeFalse();
    }

    [Fact]
    public async Task A_time_series_is_read_by_key_by_labels_and_through_a_rule()
    {
        var sums = new KvBuckets("sum", TimeSpan.FromSeconds(1));
        await _kv.SeriesCreateAsync("series", labels: [new("room", 1)]);
        await _kv.SeriesCreateAsync("sums");
        await _kv.SeriesCreateRuleAsync("series", "sums", sums);
        (await _kv.SeriesLastAsync("series")).ShouldBeNull();
        await _kv.SeriesAddAsync("series", 0.25, timestamp: 1);
        await _kv.SeriesIncrementAsync("series", 1, timestamp: 2);
        await _kv.SeriesAddAsync("series", double.NaN, timestamp: 1_000);

        (await _kv.SeriesRangeAsync("series", from: 2)).ShouldBe([new(2, 1.25), new(1_000, double.NaN)]);
        (await _kv.SeriesLastAsync("sums")).ShouldBe(new KvSample(0, 1.5));
        (await _kv.SeriesFindAsync(["room=1"])).ShouldBe(["series"]);
        (await _kv.SeriesRangeManyAsync(["room=1"], aggregation: sums))["series"].ShouldBe([new(0, 1.5)]);
        await _kv.SeriesDeleteRuleAsync("series", "sums");
        (await _kv.SeriesDeleteAsync("series", 0, 2)).ShouldBe(2);
    }

    [Fact]
    public async Task A_Bloom_filter_takes_items_until_it_is_full()
    {
        await _kv.BloomReserveAsync("filter", 1e-6, capacity: 2, expansion: 0);
        (await _kv.BloomAddAsync("filter", "a")).ShouldBeTrue();
        (await _kv.BloomAddManyAsync("filter", ["a", "b"])).ShouldBe([false, true]);
        await Should.ThrowAsync<KvErrorException>(_kv.BloomAddManyAsync("filter", ["c"]));

        (await _kv.BloomContainsAsync("filter", "a")).ShouldBeTrue();
        (await _kv.BloomContainsManyAsync("filter", ["b", "c"])).ShouldBe([true, false]);
        (await _kv.BloomCountAsync("filter")).ShouldBe(2);
        var info = await _kv.BloomInfoAsync("filter");
        (info.Capacity, info.SizeBytes, info.Layers, info.Count, info.Expansion).ShouldBe((2, 297, 1, 2, 0));
        for (var (at, chunk) = await _kv.BloomScanDumpAsync("filter", 0); at != 0;)
        {
            await _kv.BloomLoadChunkAsync("filter copy", at, chunk);
            (at, chunk) = await _kv.BloomScanDumpAsync("filter", at);
        }
        (await _kv.BloomContainsAsync("filter copy", "a")).ShouldBeTrue();
    }

    [Fact]
    public async Task Keys_are_renamed_copied_and_restored()
    {
        await _kv.SetAsync("k1", "v");
        await _kv.RenameAsync("k1", "k2");
        (await _kv.GetKeyTypeAsync("k1")).ShouldBeNull();
        (await _kv.GetKeyTypeAsync("k2")).ShouldBe("string");
        (await _kv.CopyAsync("k2", "k3")).ShouldBeTrue();
        (await _kv.CopyAsync("k2", "k3")).ShouldBeFalse();
        (await _kv.CopyAsync("k2", "k3", replace: true)).ShouldBeTrue();
        (await _kv.RenameIfAbsentAsync("k2", "k3")).ShouldBeFalse();
        (await _kv.RenameIfAbsentAsync("k2", "k4")).ShouldBeTrue();
        var dump = await _kv.DumpAsync("k4");
        await _kv.RestoreAsync("k5", dump);
        (await _kv.GetTimeToLiveAsync("k5")).ShouldBeNull();
        await _kv.RestoreAsync("k5", dump, Day, replace: true);
        ShouldBeADay(await _kv.GetTimeToLiveAsync("k5"));
        (await _kv.ExpireAtAsync("k5", FarFuture)).ShouldBeTrue();
        (await _kv.ExecuteAsync("EXPIRETIME", "k5")).Integer.ShouldBe(FarFuture.ToUnixTimeSeconds());
    }

    [Fact]
    public async Task Strings_are_edited_and_exchanged()
    {
        (await _kv.StringAppendAsync("text", "hello")).ShouldBe(5);
        (await _kv.StringSetRangeAsync("text", 3, "ped")).ShouldBe(6);
        (await _kv.StringLengthAsync("text")).ShouldBe(6);
        Text(await _kv.StringRangeAsync("text", 1, -3)).ShouldBe("elp");
        Text(await _kv.GetAndSetAsync("text", 1)).ShouldBe("helped");
        (await _kv.IncrementFloatAsync("text", 0.5)).ShouldBe(1.5);
        Text(await _kv.GetAndExpireAsync("text", Day)).ShouldBe("1.5");
        ShouldBeADay(await _kv.GetTimeToLiveAsync("text"));
        Text(await _kv.GetAndDeleteAsync("text"), await _kv.GetAndDeleteAsync("text")).ShouldBe("1.5 null");
    }

    [Fact]
    public async Task Fields_expire_one_by_one()
    {
        await _kv.HashSetAndExpireAsync("h", new() { ["a"] = 1, ["b"] = 2 }, Day);
        (await _kv.HashSetIfAbsentAsync("h", "a", 9)).ShouldBeFalse();
        (await _kv.HashIncrementFloatAsync("h", "c", 2.5)).ShouldBe(2.5);
        (await _kv.HashPersistAsync("h", ["b", "c", "none"])).ShouldBe([true, false, false]);
        (await _kv.HashExpireAsync("h", ["c", "none"], Day)).ShouldBe([true, false]);
        Array.ForEach(await _kv.HashGetTimeToLiveAsync("h", ["a", "c"]), ShouldBeADay);
        (await _kv.HashGetTimeToLiveAsync("h", ["b", "none"])).ShouldBe([null, null]);
        (await _kv.HashGetTimeToLiveAsync("none", ["a"])).ShouldBe([null]);
        (await _kv.HashExpireAtAsync("h", ["a"], DateTimeOffset.MinValue)).ShouldBe([true]);
        (await _kv.HashExpireAtAsync("h", ["c"], FarFuture)).ShouldBe([true]);
        Text(await _kv.HashGetAndDeleteAsync("h", ["a", "b"])).ShouldBe("null 2");
        Text(await _kv.HashFieldsAsync("h")).ShouldBe("c");
        Text(await _kv.HashValuesAsync("h")).ShouldBe("2.5");
    }

    [Fact]
    public async Task Bitmaps_take_offsets_in_bits()
    {
        (await _kv.BitSetAsync("b1", 3)).ShouldBeFalse();
        await _kv.BitSetAsync("b1", 9);
        (await _kv.BitGetAsync("b1", 9)).ShouldBeTrue();
        (await _kv.BitCountAsync("b1", 4, 9)).ShouldBe(1);
        (await _kv.BitPositionAsync("b1", start: 4)).ShouldBe(9);
        (await _kv.BitPositionAsync("b1", start: 10)).ShouldBeNull();
        (await _kv.BitPositionAsync("none", bit: false)).ShouldBe(0);
        (await _kv.BitCombineAsync(KvBitOperation.Not, "b2", ["b1"])).ShouldBe(2);
        (await _kv.BitSetAsync("b2", 0, bit: false)).ShouldBeTrue();
        (await _kv.BitCountAsync("b2")).ShouldBe(13);
        (await _kv.BitFieldSetAsync("b1", "u4", 0, 15)).ShouldBe(1);
        (await _kv.BitFieldGetAsync("b1", "i4", 0)).ShouldBe(-1);
        (await _kv.BitFieldIncrementAsync("b1", "u4", 0, 3)).ShouldBe(2);
    }

    [Fact]
    public async Task HyperLogLogs_count_distinct_elements()
    {
        (await _kv.HyperLogLogAddAsync("p1", ["a", "b"])).ShouldBeTrue();
        (await _kv.HyperLogLogAddAsync("p1", ["a"])).ShouldBeFalse();
        await _kv.HyperLogLogAddAsync("p2", ["b", "c"]);
        await _kv.HyperLogLogMergeAsync("p2", ["p1"]);
        (await _kv.HyperLogLogCountAsync(["p2"])).ShouldBe(3);
    }

    [Fact]
    public async Task Places_are_found_nearest_first()
    {
        (await _kv.GeoAddAsync("g", "home", new(10.5, 0))).ShouldBeTrue();
        (await _kv.GeoAddManyAsync("g", new() { ["east"] = new(11.5, 0), ["north"] = new(10.5, 2) })).ShouldBe(2);
        (await _kv.GeoDistanceAsync("g", "home", "east")).ShouldNotBeNull().ShouldBe(111_226, tolerance: 2);
        (await _kv.GeoDistanceAsync("g", "home", "none")).ShouldBeNull();
        (await _kv.GeoHashesAsync("g", ["home", "none"])).Select(static hash => hash.Length).ShouldBe([11, 0]);
        var hits = await _kv.GeoSearchAsync("g", new(10.5, 3), 500_000, count: 2);
        Text([.. hits.Select(static hit => hit.Member)]).ShouldBe("north home");
        hits[0].DistanceMeters.ShouldBe(111_226, tolerance: 2);
        hits[0].Position.Latitude.ShouldBe(2, tolerance: 1e-5);
        (await _kv.GeoPositionsAsync("g", ["north", "none"])).ShouldBe([hits[0].Position, null]);
        hits = await _kv.GeoSearchBoxAsync("g", new(10.5, 0), 500_000, 1000);
        Text([.. hits.Select(static hit => hit.Member)]).ShouldBe("home east");
    }

    [Fact]
    public async Task Functions_are_loaded_called_and_deleted()
    {
        const string Code = """
            #!lua name=stock
            redis.register_function('add', function(k, a) return redis.call('INCRBY', k[1], a[1]) end)
            redis.register_function{function_name='name', callback=function(k) return k[1] end, flags={'no-writes'}}
            """;
        (await _kv.FunctionLoadAsync(Code)).ShouldBe("stock");
        await _kv.FunctionLoadAsync(Code, replace: true);
        (await _kv.FunctionListAsync()).ShouldHaveSingleItem().Functions.ShouldBe(["add", "name"], ignoreOrder: true);
        (await _kv.FunctionCallAsync("add", ["f"], [4])).Integer.ShouldBe(4);
        (await _kv.FunctionCallReadOnlyAsync("name", ["f"], [])).ToString().ShouldBe("f");
        await Should.ThrowAsync<KvErrorException>(() => _kv.FunctionCallReadOnlyAsync("add", ["f"], [4]));
        await _kv.FunctionDeleteAsync("stock");
        (await _kv.FunctionListAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Elements_are_inserted_beside_a_pivot()
    {
        await _kv.ListPushAsync("l", "b");
        (await _kv.ListInsertAsync("l", "b", "a")).ShouldBeTrue();
        (await _kv.ListInsertAsync("l", "b", "c", ListEnd.Right)).ShouldBeTrue();
        (await _kv.ListInsertAsync("l", "none", "d")).ShouldBeFalse();
        (await _kv.ListPositionAsync("l", "c")).ShouldBe(2);
        (await _kv.ListPositionAsync("l", "d")).ShouldBeNull();
    }

    [Fact]
    public async Task Sets_and_sorted_sets_are_combined()
    {
        await _kv.SetAddManyAsync("s1", ["a", "b", "c"]);
        (await _kv.SetMoveAsync("s1", "s2", "c")).ShouldBeTrue();
        (await _kv.SetContainsManyAsync("s1", ["a", "c"])).ShouldBe([true, false]);
        Text(await _kv.SetRandomMembersAsync("s2", -2)).ShouldBe("c c");
        (await _kv.SetStoreUnionAsync("s3", ["s1", "s2"])).ShouldBe(3);
        (await _kv.SetStoreIntersectionAsync("s4", ["s3", "s2"])).ShouldBe(1);
        (await _kv.SetStoreDifferenceAsync("s4", ["s3", "s2"])).ShouldBe(2);
        await _kv.SortedSetAddManyAsync("z1", [new("a", 1.5), new("z", double.PositiveInfinity)]);
        (await _kv.SortedSetStoreIntersectionAsync("z2", ["z1", "s1"])).ShouldBe(1);
        (await _kv.SortedSetStoreUnionAsync("z2", ["z1", "s1"])).ShouldBe(3);
        (await _kv.SortedSetRemoveByRankAsync("z2", 0, 0)).ShouldBe(1);
        (await _kv.SortedSetScoresAsync("z2", ["a", "b", "z"])).ShouldBe([2.5, null, double.PositiveInfinity]);
    }

    private static string Text(params KvValue[] values) =>
        string.Join(' ', values.Select(static value => (string?)value ?? "null"));

    private static void ShouldBeADay(TimeSpan? time) => Math.Round(time.ShouldNotBeNull().TotalDays).ShouldBe(1);
}
