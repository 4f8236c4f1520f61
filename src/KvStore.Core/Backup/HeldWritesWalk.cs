using System.Buffers;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <summary>Writes the held writes of a returning replica as a backup.</summary>
public static class HeldWritesWalk
{
    /// <summary>A part of a chunked string is in memory about five times while it is written.</summary>
    private const int PartBytes = 1 << 20;

    /// <summary>Adds one write in each step, and yields its cost as <see cref="BackupWalk.Step"/> does.</summary>
    /// <param name="held">The writes.</param>
    /// <param name="backup">Its format must have deletions.</param>
    /// <param name="longestValueBytes">The limit that a part of a chunked string must fit.</param>
    public static IEnumerable<int> Steps(HeldReturn held, BackupEncoder backup, int longestValueBytes)
    {
        var chunks = new List<HeldWrite>();
        foreach (var write in held.Writes)
        {
            var isChunk = StorageKey.Parse(write.Name.Span).Collection == KeyType.Chunks;
            if (chunks.Count > 0 && !(isChunk && KeyOfChunk(write).SequenceEqual(KeyOfChunk(chunks[0]))))
            {
                foreach (var cost in AddString(chunks, backup, longestValueBytes))
                    yield return cost;
            }
            if (write.Kind == EntryKind.Value && isChunk)
                chunks.Add(write);
            else if (write.Load() is { Kind: EntryKind.Value, Value: var value })
                backup.Add(RecordOf(ExpiringField.Join(write.Name.Span, write.Field.Ms), write, value.Span));
            else if (write.Kind == EntryKind.Deleted && !isChunk)
                backup.AddDeletion(write.Name.Span, write.Version);
            yield return 1;
        }
        foreach (var cost in chunks.Count > 0 ? AddString(chunks, backup, longestValueBytes) : [])
            yield return cost;
    }

    private static ReadOnlySpan<byte> KeyOfChunk(HeldWrite chunk) => chunk.Name.Span[..^Chunks.NameBytes];

    private static EntryRecord RecordOf(ReadOnlySpan<byte> name, HeldWrite write, ReadOnlySpan<byte> value) =>
        new(RecordKind.Value, write.Version, VersionStamp.None, write.Key.Ms, name, value);

    // One part in each step.
    private static IEnumerable<int> AddString(List<HeldWrite> chunks, BackupEncoder backup, int longestValueBytes)
    {
        var (newest, part) = (chunks.MaxBy(static chunk => chunk.Version), new ArrayBufferWriter<byte>());
        var name = newest.Name.ToArray();
        for (var (at, index) = (0, 0); at < chunks.Count; index++)
        {
            StringPart.Begin(part, newest.Version);
            do
            {
                var chunk = chunks[at].Load();
                StringPart.Add(part, newest.Version, chunk.Name.Span[^Chunks.NameBytes..], chunk.Value.Span);
            }
            while (++at < chunks.Count && StringPart.HasRoom(part, Math.Min(longestValueBytes, PartBytes)));
            Chunks.NameOf(index, name.AsSpan(^Chunks.NameBytes));
            backup.Add(RecordOf(name, newest, StringPart.Complete(part, isLast: at == chunks.Count)));
            yield return 1;
        }
        chunks.Clear();
    }
}
