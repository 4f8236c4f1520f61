using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Collections.TestMembers;

namespace KvStore.Core.Tests.Collections;

/// <summary>A bit flips in a page.</summary>
public sealed class CorruptMemberTests
{
    [Theory]
    [InlineData(KeyType.Hash, 10, false)]
    [InlineData(KeyType.Hash, 10, true)]
    [InlineData(KeyType.Hash, 2_000, false)]
    [InlineData(KeyType.Hash, 2_000, true)]
    [InlineData(KeyType.List, 2_000, false)]
    [InlineData(KeyType.List, 2_000, true)]
    [InlineData(KeyType.SortedSet, 10, true)]
    [InlineData(KeyType.SortedSet, 2_000, true)]
    public void The_scrub_finds_a_corrupt_member_and_a_repair_replaces_it(KeyType type, int count, bool isName)
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(5_000);
        var (sound, corrupt) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(sound, replica =>
        {
            for (var i = 0; i < count; i++)
                replica.Writes.Set(NameOf(type, $"m{i:D5}"), "value 42"u8);
        });
        cluster.Run(2_000);

        var member = corrupt.Data.Members("k"u8, out _)[count / 2];
        MemoryMarshal.GetReference(isName ? member.Name : member.Value) ^= 0x10;
        Texts(corrupt).ShouldNotBe(Texts(sound));
        cluster.Run(20_000);

        Texts(corrupt).ShouldBe(Texts(sound));
        (corrupt.Data.EntryCount, corrupt.Data.Keyspace.SuspectSlots.Count).ShouldBe((count, 0));
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_repair_replaces_a_corrupt_deadline_entry_of_a_small_hash()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Run(5_000);
        var (field, corrupt) = (NameOf(KeyType.Hash, "f"), cluster.Replicas[1]);
        var deadlineMs = corrupt.NowMs + 3_600_000;
        cluster.Turn(cluster.Replicas[0], r => r.Writes.SetJoined(ExpiringField.Join(field, deadlineMs), "v"u8, 0));
        cluster.Run(2_000);

        // The deadline lies just before the entry's empty value.
        corrupt.Data.Keyspace.TryGet(NameOf(KeyTypes.FieldDeadline, "f"), out var entry).ShouldBeTrue();
        Unsafe.Subtract(ref MemoryMarshal.GetReference(entry.Value), 1) ^= 0x10;
        corrupt.Data.Live.FieldDeadlineOf(field).ShouldNotBe(deadlineMs);
        cluster.Run(20_000);

        corrupt.Data.Live.FieldDeadlineOf(field).ShouldBe(deadlineMs);
        cluster.CheckIdentical();
    }

    private static List<string> Texts(Replica replica) =>
        [.. replica.Data.Members("k"u8, out _).GetEnumerator().Texts().Order(StringComparer.Ordinal)];
}
