namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The definitions that a request has changed, in its entry of consensus, from protocol 17 on. It is a receipt of no
/// caller. Unlike a <see cref="RegistryDecision"/>, it is never the entry's last record.
/// <code>zero 8, definitions</code>
/// </summary>
internal static class DefinitionRecord
{
    private static ReadOnlySpan<byte> NoCaller => [0, 0, 0, 0, 0, 0, 0, 0];

    public static byte[] Encode(DefinitionSet changes) => [.. NoCaller, .. changes.Bytes.Span];

    /// <summary>Ignores a malformed record, because a committed entry must be applied in any case.</summary>
    public static DefinitionSet Read(ReadOnlySpan<byte> value)
    {
        try
        {
            return DefinitionSet.Decode(value.StartsWith(NoCaller) ? value[NoCaller.Length..].ToArray() : []);
        }
        catch (FormatException)
        {
            return DefinitionSet.Empty;
        }
    }
}
