using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.AntiEntropy;

public sealed class ScrubbingReplicaTests
{
    [Fact]
    public void A_replica_finds_within_its_ticks_that_memory_has_changed_by_itself()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(2_000);
        cluster.Turn(cluster.Replicas[0], static r => r.Writes.Set("k"u8, "value"u8));
        cluster.Run(2_000);
        var replica = cluster.Replicas[1];
        var sound = replica.Data.SlotDigest(Slot.Of("k"u8));
        sound.ShouldBe(cluster.Replicas[0].Data.SlotDigest(Slot.Of("k"u8)));
        replica.Data.Live.TryGet("k"u8, out var entry).ShouldBeTrue();
        Unsafe.AsRef(in MemoryMarshal.GetReference(entry.Value)) ^= 1;
        // The session that would repair it.
        cluster.Loses = static (_, _, m) => m is DigestRequest;
        cluster.Run(2_000);
        replica.Status.Counters.DigestMismatches.ShouldBe(1);
        replica.Status.LastMismatchedSlot.ShouldBe(Slot.Of("k"u8));
        replica.Data.SlotDigest(Slot.Of("k"u8)).ShouldNotBe(sound);
        replica.Data.PartitionDigest(Slot.Of("k"u8) >> 8)
            .ShouldNotBe(cluster.Replicas[0].Data.PartitionDigest(Slot.Of("k"u8) >> 8));
        cluster.Replicas[0].Status.Counters.DigestMismatches.ShouldBe(0);
    }
}
