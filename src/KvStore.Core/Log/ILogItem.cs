using KvStore.Core.Binary;

namespace KvStore.Core.Log;

/// <summary>
/// Something that the log or a snapshot remembers. The log knows its bytes only; its owner knows what they mean.
/// </summary>
public interface ILogItem
{
    /// <summary>Appends its bytes, from which its owner tells where it ends.</summary>
    void Write(ByteWriter buffer);
}

/// <summary>Is shown the items of each record that has been written or replayed, valid during the call.</summary>
/// <param name="file">The name of its file.</param>
/// <param name="offset">That of the items in the file.</param>
/// <param name="items">The bytes.</param>
public delegate void StoredItems(string file, long offset, ReadOnlyMemory<byte> items);

/// <summary>What a recovery fills: the owner of the items.</summary>
public interface ILogSink
{
    /// <summary>
    /// Takes the next items, one behind the other as they were written, in the order in which they were written. It may
    /// keep the memory.
    /// </summary>
    /// <param name="items">The bytes.</param>
    /// <param name="version">The format version of the file that has them.</param>
    /// <exception cref="FormatException">The bytes are not items.</exception>
    ItemCounts Apply(ReadOnlyMemory<byte> items, int version);

    /// <summary>Whether it can go on with a snapshot's block, although those before it are unreadable.</summary>
    /// <exception cref="FormatException">The bytes are not items.</exception>
    bool TrySkipTo(ReadOnlyMemory<byte> items) => false;
}

/// <summary>What a recovery has taken in, for people.</summary>
/// <param name="Items">Items of any kind.</param>
/// <param name="Mutations">Numbered mutations in them.</param>
/// <param name="Entries">Entries outside the numbered stream.</param>
public readonly record struct ItemCounts(long Items, long Mutations, long Entries)
{
    /// <summary>Both together.</summary>
    public static ItemCounts operator +(ItemCounts a, ItemCounts b) =>
        new(a.Items + b.Items, a.Mutations + b.Mutations, a.Entries + b.Entries);
}
