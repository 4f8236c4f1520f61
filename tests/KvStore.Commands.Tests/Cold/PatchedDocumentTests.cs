using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Cold;

/// <summary>Patched documents leave memory too: 1.6 MB of them, with room for 64 kB.</summary>
public sealed class PatchedDocumentTests
{
    private const int Count = 100;
    private const int DataBytes = Count * 16_000;

    private static readonly ReplicaSettings Settings = new() { Durable = true, ValuesInMemoryBytes = 64_000 };
    private static readonly string Document = $"{{\"n\":0,\"text\":\"{new string('v', 16_000)}\"}}";
    private static readonly string[] Keys = [.. Enumerable.Range(0, Count).Select(static i => $"d{i}")];
    private static readonly string[] Sets = [.. Keys.Select(static key => $"JSON.SET {key} $ {Document}")];
    private static readonly string[] Patches = [.. Keys.Select(static key => $"JSON.NUMINCRBY {key} .n 1")];
    private static readonly string[] Transaction = ["MULTI", .. Patches, "EXEC"];
    private static readonly string ReadAll = $"JSON.MGET {string.Join(' ', Keys)} .n";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replay_keeps_few_of_them_in_memory(bool isOneItem)
    {
        const int rounds = 5;
        using var source = Source(Enumerable.Repeat(isOneItem ? Transaction : Patches, rounds));
        using var store = new TestStore(settings: Settings);
        var peak = new Peak(store.Replica);

        Replay(source, store);

        peak.GrowthBytes.ShouldBeLessThan(DataBytes / 4);
        store.Replica.Cold.Bytes.ShouldBeGreaterThan(DataBytes * 9 / 10);
        store.Folder!.ScratchBytes.ShouldBeInRange(DataBytes / 2, DataBytes * 11 / 10);
        ShouldAllBe(rounds, store.Send($"{ReadAll}\n"));
    }

    [Fact]
    public void A_snapshot_replaces_the_scratch_file()
    {
        using var source = Source([Transaction]);
        using var store = new TestStore(settings: Settings);
        Replay(source, store);

        store.Folder!.Snapshot();

        store.Folder.ScratchBytes.ShouldBe(0);
        ShouldAllBe(1, ReadFromDisk(store));
    }

    [Fact]
    public void A_peer_applies_a_transaction_with_few_of_them_in_memory_even_while_it_takes_a_snapshot()
    {
        using var nodes = TestGroups.OfDefaultGroup(Settings, "n1", "n2", "n3");
        nodes.Run(2_000);
        nodes.OpenColdFolders("n2");
        var (client, peer) = (nodes.Connect("n1"), nodes["n2"]);
        client.Resp(Sets);
        nodes.Run(500);
        var peak = new Peak(peer.Replica);
        client.Resp(Transaction);
        nodes.Run(500);
        for (var i = 0; i < Count / 4; i++)
            peer.Folder!.StepSnapshot();

        client.Resp(Transaction);
        nodes.Run(500);
        peer.Folder!.IsSnapshotting.ShouldBeTrue();
        peer.Folder.Snapshot();

        peak.GrowthBytes.ShouldBeLessThan(DataBytes / 4);
        peer.Folder.Time.Advance(TimeSpan.FromMinutes(1));
        nodes.Run(200);
        var reader = nodes.Connect("n2");
        reader.Lines("CONSISTENCY one");
        ShouldAllBe(2, reader.Lines(ReadAll));
    }

    [Theory]
    [InlineData(64_000)]
    [InlineData(10 * DataBytes)]
    public void Values_that_could_be_cold_are_no_reason_to_evict(long valuesInMemoryBytes)
    {
        using var store = new TestStore(settings: Settings with
        {
            ValuesInMemoryBytes = valuesInMemoryBytes,
            MemoryLimitBytes = DataBytes / 2,
            Eviction = EvictionPolicy.AllKeysLru,
        });
        store.Folder!.Settle();

        store.Send(string.Concat(Sets.Select(static set => TestStore.Encode(set.Split(' ')))));

        store.Send("DBSIZE\n").ShouldBe($"{Count}\n");
        store.Replica.Data.MemoryBytes.ShouldBeLessThan(DataBytes / 2);
    }

    private static TestStore Source(IEnumerable<string[]> rounds)
    {
        var source = new TestStore(settings: Settings with { ValuesInMemoryBytes = 10 * DataBytes });
        foreach (var command in Sets.Concat(rounds.SelectMany(static round => round)))
            source.Resp(command.Split(' ')).ShouldNotStartWith("-");
        return source;
    }

    private static void Replay(TestStore source, TestStore store)
    {
        store.Replica.Persistence.IsRecovering = true;
        store.Folder!.Replay(source.Folder!);
        store.Replica.Persistence.IsRecovering = false;
        store.Folder.Settle();
    }

    private static string ReadFromDisk(TestStore store)
    {
        store.Folder!.Time.Advance(TimeSpan.FromMinutes(1));
        store.Replica.Tick();
        return store.Send($"{ReadAll}\n");
    }

    private static void ShouldAllBe(int number, string reply) =>
        reply.Split([' ', '\n']).Count(word => word == $"{number}").ShouldBe(Count, reply);

    /// <summary>Watches the memory at each change, and so within a log item.</summary>
    private sealed class Peak : IChangeListener
    {
        private readonly Replica _replica;
        private readonly long _firstBytes;

        public Peak(Replica replica)
        {
            (_replica, _firstBytes) = (replica, replica.Data.MemoryBytes);
            replica.Changes.SubscribeEarly(this);
        }

        public long GrowthBytes { get; private set; }

        public void OnChange(in Change change) =>
            GrowthBytes = Math.Max(GrowthBytes, _replica.Data.MemoryBytes - _firstBytes);
    }
}
