using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>The held writes of one key, which a merge never separates.</summary>
internal sealed class HeldKey(byte[] name)
{
    // Encoded, which takes an eighth of the memory.
    private readonly List<ReadOnlyMemory<byte>> _writes = new(1);
    private bool _hasDeletions;

    /// <summary>The storage key.</summary>
    public byte[] Name => name;

    public IEnumerable<HeldWrite> Writes => HeldWrite.ReadAll(_writes);

    /// <summary>The bytes of its names and values.</summary>
    public long PayloadBytes { get; private set; }

    /// <summary>An upper bound of the bytes of its mutations, including an expiry entry.</summary>
    public long MaxBytes { get; private set; } = 2L * EntryRecord.MaxSize(name.Length, ExpiryRule.MaxValueBytes);

    /// <summary>
    /// Groups pages of writes by key, in the order of each key's first write. Keys with deletions come last, and those
    /// without values last of all, so that no moment shows a <c>RENAME</c> with neither key.
    /// </summary>
    public static Queue<HeldKey> Group(IEnumerable<ReadOnlyMemory<byte>> pages)
    {
        var byName = new Dictionary<byte[], HeldKey>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        var (keys, buffer) = (new List<HeldKey>(), Array.Empty<byte>());
        foreach (var page in pages)
        {
            for (var rest = page; !rest.IsEmpty;)
            {
                var start = rest;
                var write = HeldWrite.Read(ref rest);
                var owner = StorageKey.Parse(write.Name.Span).Owner.In(ref buffer);
                if (!byName.TryGetValue(owner, out var key))
                {
                    keys.Add(key = new(owner.ToArray()));
                    byName.Dictionary.Add(key.Name, key);
                }
                key.Add(write, start[..^rest.Length]);
            }
        }
        return new(keys.Where(static key => !key._hasDeletions).Concat(keys.Where(static key => key._hasDeletions)));
    }

    private void Add(in HeldWrite write, ReadOnlyMemory<byte> encoded)
    {
        _writes.Add(encoded);
        _hasDeletions |= write.Kind != EntryKind.Value;
        PayloadBytes += write.Name.Length + write.Value.Length;
        MaxBytes += EntryRecord.MaxSize(write.Name.Length, write.Value.Length)
            + (write.Field == default ? 0 : EntryRecord.MaxSize(write.Name.Length, 0));
    }
}
