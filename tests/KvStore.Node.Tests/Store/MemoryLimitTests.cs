using KvStore.Node.Observation;
using KvStore.Node.Store;

namespace KvStore.Node.Tests.Store;

public sealed class MemoryLimitTests : NodeSpec
{
    private static readonly string Large =
        $"*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n${1 << 20}\r\n{new string('x', 1 << 20)}\r\n";

    [Fact]
    public async Task A_full_node_refuses_writes_and_says_what_its_limit_is()
    {
        await using var fixture = await StartNodeAsync("kv.limits.memory = 1m");
        (await fixture.TalkAsync(Large + "SET k v\nGET k\nDEL large\nSET k v\n")).ShouldBe(
            "+OK\r\n-OOM command not allowed when used memory > 'maxmemory'.\r\n$-1\r\n:1\r\n+OK\r\n");
        (await fixture.TalkAsync("CONFIG GET maxmemory maxmemory-policy\n"))
            .ShouldBe("maxmemory\n1048576\nmaxmemory-policy\nnoeviction\n\n");
        (await fixture.TalkAsync("INFO memory\n")).ShouldContain("\nmaxmemory:1048576\n");
        (await fixture.TalkAsync("INFO stats\n")).ShouldContain("\nevicted_keys:0\n");
    }

    [Fact]
    public async Task CONFIG_SET_accepts_a_limit_of_one_byte_and_evicts_at_once()
    {
        await using var fixture = await StartNodeAsync();
        (await fixture.TalkAsync("INFO memory\n")).ShouldMatch("\ndataset_ceiling_bytes:[1-9]");
        (await fixture.TalkAsync("SET k v\nCONFIG SET maxmemory 1\nGET k\nSET k w\n"))
            .ShouldStartWith("OK\nOK\nv\nERR OOM");
        (await fixture.TalkAsync("CONFIG SET maxmemory-policy allkeys-lru maxmemory 1\nEXISTS k\n"))
            .ShouldBe("OK\n0\n");
    }

    [Theory]
    [InlineData(128, 0, 64)]
    [InlineData(1024, 0, 768)]
    [InlineData(1024, 32, 864)]
    [InlineData(1024, 4096, 768)]
    public void The_capacity_leaves_room_for_the_runtime_and_buffers(long machineMb, long buffersMb, long capacityMb) =>
        MachineMemory.Capacity(machineMb << 20, 16 << 20, buffersMb << 20).ShouldBe(capacityMb << 20);

    [Theory]
    [InlineData(128, 82)]
    [InlineData(256, 184)]
    [InlineData(8192, 7992)]
    public void A_load_may_exceed_the_capacity_by_more_than_a_full_nodes_tombstones_and_holes(
        long machineMb, long limitMb)
    {
        var capacity = MachineMemory.Capacity(machineMb << 20, 16 << 20, 0);
        var limit = MachineMemory.LoadLimit(machineMb << 20, 16 << 20, capacity);
        (limit >> 20).ShouldBe(limitMb);
        limit.ShouldBeGreaterThan(capacity + (capacity / 16) + (capacity / 32));
    }

    [Theory]
    [InlineData(0, 64)]
    [InlineData(10, 10)]
    public void Configured_sizes_replace_those_of_the_host(long capacityMb, long ceilingMb)
    {
        var settings = new NodeSettings
        {
            Replica = new() { MachineMemoryBytes = 128 << 20, CapacityBytes = capacityMb << 20 },
        };
        using var replica = StoreParts.CreateReplica(settings, "g1", NodeIdentity.Create(), TimeProvider.System);
        replica.Status.EffectiveLimitBytes.ShouldBe(ceilingMb << 20);
    }

    [Theory]
    [InlineData(100, 900)]
    [InlineData(1000, 970)]
    public void A_limit_of_the_heap_does_not_restrict_the_data(long availableBytes, long highLoadBytes) =>
        MachineMemory.Physical(availableBytes, highLoadBytes).ShouldBe(1000);

    [Fact]
    public async Task A_full_cache_evicts()
    {
        await using var fixture = await StartNodeAsync("kv.limits { memory = 1m, eviction = allkeys-lru }");
        (await fixture.TalkAsync(Large + "SET k v\nEXISTS large\n")).ShouldBe("+OK\r\n+OK\r\n:0\r\n");
        (await fixture.TalkAsync("CONFIG GET maxmemory maxmemory-policy\n"))
            .ShouldBe("maxmemory\n1048576\nmaxmemory-policy\nallkeys-lru\n\n");
        (await fixture.TalkAsync("INFO stats\n")).ShouldContain("\nevicted_keys:1\n");
    }
}
