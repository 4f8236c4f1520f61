namespace KvStore.Core.Replication.Messages;

/// <summary>
/// An entry of consensus that changes the registry. It has the whole registry, because a change learned without the
/// earlier ones would break the rule of vouching. Its one record is a receipt of no caller:
/// <code>zero 8, registry</code>
/// </summary>
public static class RegistryDecision
{
    private static ReadOnlySpan<byte> NoCaller => [0, 0, 0, 0, 0, 0, 0, 0];

    /// <summary>The registry in a committed or proposed entry; null for any other entry.</summary>
    public static ReplicaRegistry? Read(Mutations entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var records = entry.Records.Span;
        if (entry.Count != 1
            || EntryRecord.Read(ref records, entry.Origin) is not { Kind: RecordKind.Receipt } record
            || !record.Value.StartsWith(NoCaller)
            || TermRecord.Begins(record.Value))
            return null;
        try
        {
            return ReplicaRegistry.Decode(record.Value[NoCaller.Length..].ToArray()).WithPossibleClocks();
        }
        catch (FormatException)
        {
            // The entry is in the log by now, so failing here would fail every start too.
            return null;
        }
    }

    internal static byte[] Encode(ReplicaRegistry registry) => [.. NoCaller, .. registry.Bytes.Span];
}
