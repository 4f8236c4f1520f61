using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// The records of a key that has too many members for memory. Whether a member is live depends only on its own
/// records, on its field's deadline, and on the records of the key as a whole. So each part can be replayed alone.
/// </summary>
public interface ILargeKey
{
    /// <summary>Its storage key.</summary>
    ReadOnlyMemory<byte> Name { get; }

    /// <summary>The types of its members, highest first. It has several after a conflict or a change of type.</summary>
    IEnumerable<KeyType> Types { get; }

    /// <summary>The blocks of the key as a whole: its own entry, its expiry entry, and flushes.</summary>
    IEnumerable<ReadOnlyMemory<byte>> WithoutMembers { get; }

    /// <summary>
    /// The parts of one type, in the order of their names if the type has one. Each has all records of its members and
    /// those of the key as a whole, in their order, and can be read until the next is taken.
    /// </summary>
    IEnumerable<IEnumerable<ReadOnlyMemory<byte>>> PartsOf(KeyType type);
}
