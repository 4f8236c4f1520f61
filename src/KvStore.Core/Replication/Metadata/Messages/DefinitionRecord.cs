using System.Buffers.Binary;
using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The definitions that a request has changed, in its entry of consensus or among a leader's mutations. It is a
/// receipt of no caller. Unlike a <see cref="RegistryDecision"/>, it is never a committed entry's last record.
/// <code>zero 8, head 4 + bytes, tree of indexes</code>
/// </summary>
public static class DefinitionRecord
{
    private const ulong NoCaller = 0;

    internal static byte[] Encode(DefinitionSet changes)
    {
        var to = new ByteWriter();
        to.UInt64(NoCaller);
        to.Block(changes.Bytes.Span);
        changes.IndexTree.Write(to);
        return to.ToArray();
    }

    /// <summary>False for the receipts of requests.</summary>
    public static bool Begins(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(value, out var caller) && caller == NoCaller;

    /// <summary>Ignores a malformed record, because a committed entry must be applied in any case.</summary>
    internal static DefinitionSet Read(ReadOnlySpan<byte> value)
    {
        try
        {
            var from = new ByteReader(value.ToArray(), "record of definitions");
            return from.UInt64() == NoCaller
                ? DefinitionSet.Decode(from.Block()).Merge(IndexTree.Read(ref from))
                : DefinitionSet.Empty;
        }
        catch (FormatException)
        {
            return DefinitionSet.Empty;
        }
    }
}
