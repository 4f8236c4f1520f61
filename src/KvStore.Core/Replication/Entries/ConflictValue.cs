using System.Buffers;
using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>The value of one side of a <see cref="Conflict"/>. The default stands for an unknown one.</summary>
/// <param name="Start">At most <see cref="DisplacedEntry.MaxValueBytes"/> of the value; null without one.</param>
/// <param name="Length">The length of the whole value.</param>
/// <param name="IsDeletion">True if the write was a deletion.</param>
public readonly record struct ConflictValue(byte[]? Start, int Length, bool IsDeletion)
{
    internal static ConflictValue Of(in EntryView entry) =>
        entry.IsReadable ? Of(entry.Kind, entry.Value, entry.Length) : default;

    internal static ConflictValue Of(DisplacedEntry entry) =>
        entry.IsReadable ? Of(entry.Kind, entry.Start, entry.Length) : default;

    private static ConflictValue Of(EntryKind kind, ReadOnlySpan<byte> value, int length)
    {
        if (kind != EntryKind.Value)
            return new(Start: null, Length: 0, IsDeletion: kind == EntryKind.Deleted);
        if (length <= DisplacedEntry.MaxValueBytes)
            return new(value.ToArray(), length, IsDeletion: false);
        // Text that is cut within a character would no longer be UTF-8, and tools would show it as binary.
        var start = value[..DisplacedEntry.MaxValueBytes];
        var isPartial = Rune.DecodeLastFromUtf8(start, out _, out var last) == OperationStatus.NeedMoreData;
        return new((isPartial ? start[..^last] : start).ToArray(), length, IsDeletion: false);
    }
}
