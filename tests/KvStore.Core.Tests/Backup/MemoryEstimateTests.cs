using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Backup;

public sealed class MemoryEstimateTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5000)]
    public void The_estimate_for_a_scan_is_the_memory_that_the_keyspace_uses(int count)
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        for (var i = 0; i < count; i++)
        {
            var name = i % 3 == 0
                ? new StorageKey(i % 2, Bytes($"hash{i % 100}"), KeyType.Hash, Bytes($"{i}")).ToArray()
                : new StorageKey(i % 2, Bytes($"key{i}")).ToArray();
            var entry = new EntryView(new((ulong)i + 1, new(7)), EntryKind.Value, i % 5 * 1000, new byte[i]);
            keyspace.Apply(name, entry, out _, out _);
        }
        var visitor = new Estimating(new MemoryEstimate());
        for (ulong cursor = 0; (cursor = keyspace.Scan(cursor, 100, 0, ref visitor)) != 0;)
        {
        }
        (visitor.Estimate.Bytes - keyspace.MemoryBytes).ShouldBeInRange(0, (count * 40) + (keyspace.Memory.Used / 20));
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private sealed record Estimating(MemoryEstimate Estimate) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Estimate.Add(key, entry.Value.Length, entry.ExpiresAtMs != 0);
    }
}
