namespace KvStore.Hosting.Tests.ClientMethods;

[Collection(nameof(ProtectedNode))]
public sealed class CuckooTests(ProtectedNode node)
{
    private readonly KvClient _kv = node.Client;

    [Fact]
    public async Task A_cuckoo_filter_counts_and_deletes_copies_until_it_is_full()
    {
        await _kv.CuckooReserveAsync("cuckoo", capacity: 64, bucketSize: 1, expansion: 0);
        await _kv.CuckooAddAsync("cuckoo", "a");
        (await _kv.CuckooAddIfAbsentAsync("cuckoo", "a")).ShouldBeFalse();
        (await _kv.CuckooAddManyAsync("cuckoo", ["a", "a"])).ShouldBe([true, false]);
        await Should.ThrowAsync<KvErrorException>(_kv.CuckooAddAsync("cuckoo", "a"));

        (await _kv.CuckooCountAsync("cuckoo", "a")).ShouldBe(2);
        (await _kv.CuckooDeleteAsync("cuckoo", "a")).ShouldBeTrue();
        (await _kv.CuckooContainsAsync("cuckoo", "a")).ShouldBeTrue();
        (await _kv.CuckooContainsManyAsync("cuckoo", ["a", "b"])).ShouldBe([true, false]);
        var info = await _kv.CuckooInfoAsync("cuckoo");
        (info.SizeBytes, info.Buckets, info.Layers, info.Count, info.BucketSize, info.Expansion)
            .ShouldBe((120, 64, 1, 1, 1, 0));
    }
}
