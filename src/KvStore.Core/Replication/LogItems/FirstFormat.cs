using System.Buffers;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// Converts items from files of log format 1. There an entry's name is the key as the client gave it, so a key that
/// begins with 0xFF would be misread as a <see cref="StorageKey"/> of another database or of a hash.
/// </summary>
internal static class FirstFormat
{
    /// <summary>The format number.</summary>
    public const int Version = 1;

    /// <summary>The item with storage keys as names.</summary>
    /// <exception cref="FormatException">Its records are malformed.</exception>
    public static LogItem Convert(LogItem item) => item switch
    {
        MutationsItem { Message: var old } =>
            new MutationsItem(old with { Records = Convert(old.Records.Span, old.Origin) }),
        EntriesItem entries => entries with { Records = Convert(entries.Records.Span, IncarnationId.None) },
        _ => item,
    };

    private static ReadOnlyMemory<byte> Convert(ReadOnlySpan<byte> records, IncarnationId origin)
    {
        var converted = new ArrayBufferWriter<byte>(records.Length + EntryRecord.MaxSize(0, 0));
        byte[] buffer = [];
        while (!records.IsEmpty)
        {
            var old = EntryRecord.Read(ref records, origin);
            var name = StorageKey.In(ref buffer, StorageKeyKind.Key, 0, old.Key);
            var record = new EntryRecord(old.Kind, old.Version, old.Replaced, old.ExpiresAtMs, name, old.Value);
            converted.Advance(
                record.Write(converted.GetSpan(EntryRecord.MaxSize(name.Length, old.Value.Length)), origin));
        }
        return converted.WrittenMemory;
    }
}
