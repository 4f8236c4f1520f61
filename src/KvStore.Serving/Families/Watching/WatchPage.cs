using KvStore.Core.Binary;
using KvStore.Core.Replication.Watching;

namespace KvStore.Serving.Families.Watching;

/// <summary>The state of a reported key. The byte is sent between nodes.</summary>
internal enum KeyState : byte
{
    Changed,
    Deleted,

    /// <summary>The group does not serve the key, so its owner must be asked.</summary>
    Elsewhere,
}

/// <summary>A key as it was when it was reported.</summary>
internal sealed record WatchEvent(KeyState State, byte[] Key, ulong Version, long ExpiresAtMs);

/// <summary>
/// One group's answer to KVWATCH.
/// <code>page = cursor at-end:1 drained:1 { state:1 key version:8 expiry:8 }</code>
/// </summary>
/// <param name="Cursor">The cursor after the events.</param>
/// <param name="IsAtEnd">True if the group has nothing more for now.</param>
/// <param name="IsDrained">True if it also stores no keys, so that the cursor can be dropped.</param>
/// <param name="Events">The events.</param>
internal sealed record WatchPage(WatchCursor Cursor, bool IsAtEnd, bool IsDrained, List<WatchEvent> Events)
{
    public static WatchPage Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "watch page");
        var cursor = WatchCursor.Parse(from.Utf8Text(from.Int32())) ?? throw from.Malformed("no cursor");
        var page = new WatchPage(cursor, from.Flag(), from.Flag(), []);
        while (!from.IsEmpty)
            page.Events.Add(new((KeyState)from.Byte(), from.Block().ToArray(), from.UInt64(), from.Int64()));
        return page;
    }

    public byte[] ToArray()
    {
        var (to, cursor) = (new ByteWriter(), System.Text.Encoding.ASCII.GetBytes(Cursor.ToString()));
        to.Int32(cursor.Length);
        to.Rest(cursor);
        to.Flag(IsAtEnd);
        to.Flag(IsDrained);
        foreach (var (state, key, version, expiresAtMs) in Events)
        {
            to.Byte((byte)state);
            to.Block(key);
            to.UInt64(version);
            to.Int64(expiresAtMs);
        }
        return to.ToArray();
    }
}
