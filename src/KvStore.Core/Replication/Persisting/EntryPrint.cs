using System.Buffers.Binary;
using KvStore.Core.Memory;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Three hashes of an entry, each of which leaves out one of its parts. So an entry with one damaged part still shares
/// a hash with its intact copy. Nodes exchange them, 8 bytes each and little-endian, so the hashes must not change.
/// </summary>
internal readonly record struct EntryPrint(ulong WithoutContent, ulong WithoutVersion, ulong WithoutKey)
{
    public const int Size = 3 * sizeof(ulong);

    public static EntryPrint Of(in EntryRecord record)
    {
        // Every hash covers both lengths, because a copy must fit the place of the damaged entry.
        var seed = ((ulong)record.Key.Length << 32) | (uint)record.Value.Length;
        var key = ByteHash.Of(record.Key, seed);
        var version = Hash(record.Version.Clock, record.Version.Incarnation.Value, seed);
        var content = Hash(ByteHash.Of(record.Value, seed), (ulong)record.ExpiresAtMs, (ulong)record.Kind);
        return new(Hash(key, version, seed), Hash(key, content, seed), Hash(version, content, seed));
    }

    public static EntryPrint Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));

    /// <summary>The encoded entries of an item, and the origin that they leave out. Empty for other items.</summary>
    public static (ReadOnlyMemory<byte> Records, IncarnationId Origin) EntriesOf(LogItem item) => item switch
    {
        EntriesItem entries => (entries.Records, IncarnationId.None),
        MutationsItem { Message: var message } => (message.Records, message.Origin),
        TailItem { Proposal.Entry: var entry } => (entry.Records, entry.Origin),
        _ => default,
    };

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, WithoutContent);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], WithoutVersion);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], WithoutKey);
    }

    /// <summary>Whether two entries differ in exactly one part.</summary>
    public bool Resembles(EntryPrint other) => this != other && (WithoutContent == other.WithoutContent
        || WithoutVersion == other.WithoutVersion || WithoutKey == other.WithoutKey);

    private static ulong Hash(ulong first, ulong second, ulong seed)
    {
        Span<byte> bytes = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, first);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], second);
        return ByteHash.Of(bytes, seed);
    }
}
