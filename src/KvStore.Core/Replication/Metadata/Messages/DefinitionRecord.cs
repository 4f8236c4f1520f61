using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The definitions that a request has changed, in its entry of consensus, from protocol 17 on. It is a receipt of no
/// caller. Unlike a <see cref="RegistryDecision"/>, it is never the entry's last record.
/// <code>zero 8, head 4 + bytes, tree of indexes</code>
/// </summary>
internal static class DefinitionRecord
{
    private const ulong NoCaller = 0;

    public static byte[] Encode(DefinitionSet changes)
    {
        var to = new ByteWriter();
        to.UInt64(NoCaller);
        to.Block(changes.Bytes.Span);
        changes.IndexTree.Write(to);
        return to.ToArray();
    }

    /// <summary>Ignores a malformed record, because a committed entry must be applied in any case.</summary>
    public static DefinitionSet Read(ReadOnlySpan<byte> value)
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
