using System.Runtime.InteropServices;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// A definition in an <see cref="IndexTree"/>. Nodes compare its hashes, so they are part of the protocol.
/// <code>clock 8, name 1 + UTF-8, text 4 + bytes</code>
/// </summary>
internal sealed class IndexEntry(Definition definition)
{
    public const int SmallestBytes = 13;

    private const ulong HashSeed = 0x9e3779b97f4a7c15;

    public static readonly Comparer<IndexEntry> ByName =
        Comparer<IndexEntry>.Create(static (one, other) => string.CompareOrdinal(one.Name, other.Name));

    public Definition Definition { get; } = definition;

    public string Name => Definition.Name;

    /// <summary>Its path in the tree, from the lowest bits on.</summary>
    public ulong NameHash { get; } = HashOf(definition.Name);

    public ulong Hash { get; } = ByteHash.Of(
        MemoryMarshal.AsBytes<ulong>([HashOf(definition.Name), definition.Clock, HashOf(definition.Text)]), HashSeed);

    public int SizeBytes { get; } =
        SmallestBytes + Encoding.UTF8.GetByteCount(definition.Name) + definition.Text.Length;

    public bool IsDeleted { get; } = definition.IsDeleted;

    public static ulong HashOf(string text) => ByteHash.Of(MemoryMarshal.AsBytes(text.AsSpan()), HashSeed);

    /// <summary>The deletion to forget first. Of equal clocks it has the greater name.</summary>
    public static IndexEntry? Older(IndexEntry? one, IndexEntry? other) =>
        one is null || other is null ? one ?? other
        : one.Definition.Clock != other.Definition.Clock ? one.Definition.Clock < other.Definition.Clock ? one : other
        : string.CompareOrdinal(one.Name, other.Name) > 0 ? one : other;

    public static Definition Read(ref ByteReader from)
    {
        var (clock, name) = (from.UInt64(), from.ShortText());
        return clock < HybridClock.Limit
            ? new(DefinitionKind.Index, name, clock, Encoding.Latin1.GetString(from.Block().Span))
            : throw from.Malformed("a change at a time that never comes");
    }

    public void Write(ByteWriter to)
    {
        to.UInt64(Definition.Clock);
        to.ShortText(Name);
        to.Int32(Definition.Text.Length);
        Encoding.Latin1.GetBytes(Definition.Text, to.Append(Definition.Text.Length));
    }
}
