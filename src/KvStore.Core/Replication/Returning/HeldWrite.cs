using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>A deadline in Unix milliseconds, or 0 for none, and the version of the write that set it.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Deadline(long Ms, VersionStamp Version)
{
    public bool HasPassed(long nowMs) => Ms != 0 && Ms <= nowMs;

    /// <summary>The deadline entry of a field if it is newer than the value; otherwise no deadline.</summary>
    public static Deadline OfField(Keyspace keyspace, ReadOnlySpan<byte> name, VersionStamp value) =>
        keyspace.UsesFieldDeadlines
        && StorageKey.Parse(name) is { Collection: KeyType.Hash } field
        && keyspace.TryGet(field.As(KeyTypes.FieldDeadline).ToArray(), out var entry)
        && entry.Version > value
            ? new(entry.Kind == EntryKind.Deleted ? 0 : entry.ExpiresAtMs, entry.Version)
            : default;
}

/// <summary>
/// A string, member or deletion that a returning replica holds while it rebuilds. Unlike an entry of a backup, it has
/// the versions of its deadlines.
/// <code>
///   write     kind:1 name version:16 cause:16 deadline deadline value     name and value: length:4 bytes
///   deadline  0:1 | 1:1 ms:8 version:16                                   the key's, then the field's
/// </code>
/// </summary>
/// <param name="Kind">A value, a deletion, or a value that has expired.</param>
/// <param name="Name">The storage key.</param>
/// <param name="Version">Its version.</param>
/// <param name="Cause">The unreplicated write for which it is held: itself, a renewal, or another chunk.</param>
/// <param name="Key">The deadline that it has from its key.</param>
/// <param name="Field">Its deadline as a field of a hash.</param>
/// <param name="Value">The value.</param>
internal readonly record struct HeldWrite(
    EntryKind Kind,
    ReadOnlyMemory<byte> Name,
    VersionStamp Version,
    VersionStamp Cause,
    Deadline Key = default,
    Deadline Field = default,
    ReadOnlyMemory<byte> Value = default)
{
    /// <summary>A page is one item of the log.</summary>
    private const int PageBytes = 64 * 1024;

    public static IEnumerable<HeldWrite> ReadAll(IEnumerable<ReadOnlyMemory<byte>> pages)
    {
        foreach (var page in pages)
        {
            for (var rest = page; !rest.IsEmpty;)
                yield return Read(ref rest);
        }
    }

    public static HeldWrite Read(ref ReadOnlyMemory<byte> rest)
    {
        var from = new ByteReader(rest, "held write");
        var write = new HeldWrite(
            (EntryKind)from.Byte(), from.Block(), from.Version(), from.Version(), ReadDeadline(ref from),
            ReadDeadline(ref from), from.Block());
        rest = rest[from.Position..];
        return write;
    }

    public static IEnumerable<ReadOnlyMemory<byte>> BytesOf(List<ByteWriter> pages) =>
        pages.Select(static page => (ReadOnlyMemory<byte>)page.ToArray());

    public bool HasExpired(long nowMs) => Key.HasPassed(nowMs) || Field.HasPassed(nowMs);

    public void AppendTo(List<ByteWriter> pages)
    {
        if (pages is [] or [.., { Length: >= PageBytes * 7 / 8 }])
            pages.Add(new(PageBytes));
        var to = pages[^1];
        to.Byte((byte)Kind);
        to.Block(Name.Span);
        to.Version(Version);
        to.Version(Cause);
        Write(to, Key);
        Write(to, Field);
        to.Block(Value.Span);
    }

    private static void Write(ByteWriter to, Deadline deadline)
    {
        to.Flag(deadline != default);
        if (deadline == default)
            return;
        to.Int64(deadline.Ms);
        to.Version(deadline.Version);
    }

    private static Deadline ReadDeadline(ref ByteReader from) =>
        from.Flag() ? new(from.Int64(), from.Version()) : default;
}
