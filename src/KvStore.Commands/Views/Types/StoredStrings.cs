using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Views.Types;

/// <summary>Chooses the form of a string, and copies it in either form.</summary>
internal static class StoredStrings
{
    extension(IKeyspace keyspace)
    {
        /// <summary>Whether a plain string stays so when a write in place gives it this length.</summary>
        public bool EditsPlain(ReadOnlySpan<byte> key, int length) =>
            length <= (HasLongKey(key) ? keyspace.LongestPlainBytes : keyspace.ChunkedAboveBytes);

        /// <summary>Whether a copy of a string is one entry. Otherwise it is <see cref="CopyChunks"/>.</summary>
        public bool CopiesPlain(ReadOnlySpan<byte> destination, in StoredString value) => !value.IsChunked
            || (value.Length <= keyspace.LongestPlainBytes && (!value.IsSparse || HasLongKey(destination)));

        /// <summary>Sets a key to a string, in chunks if it is mostly zeros.</summary>
        public void SetCompact(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs)
        {
            if (!Chunks.IsSparse(value) || keyspace.EditsPlain(key, value.Length))
            {
                keyspace.Set(key, value, expiresAtMs);
                return;
            }
            List<(byte[] Name, byte[] Value)> chunks = [];
            for (var offset = 0; offset < value.Length; offset += Chunks.Bytes)
                chunks.AddChunk(value[offset..], offset / Chunks.Bytes, value.Length);
            keyspace.Store(key, KeyType.Chunks, chunks, expiresAtMs);
        }
    }

    /// <summary>Adds the chunk that some bytes begin with, unless a string of this length can leave it out.</summary>
    public static void AddChunk(
        this List<(byte[] Name, byte[] Value)> chunks, ReadOnlySpan<byte> bytes, int number, int length)
    {
        if (Chunks.Trim(bytes, number, length) is { IsEmpty: false } stored)
            chunks.Add((Chunks.NameOf(number, stackalloc byte[Chunks.NameBytes]).ToArray(), stored.ToArray()));
    }

    /// <summary>The members of a chunked copy.</summary>
    public static List<(byte[] Name, byte[] Value)> CopyChunks(this in StoredString value)
    {
        var members = new List<(byte[] Name, byte[] Value)>();
        var (name, chunk) = (new byte[Chunks.NameBytes], new byte[Chunks.Bytes]);
        for (var number = value.NextChunk(0); number != int.MaxValue; number = value.NextChunk(number + 1))
            members.Add((Chunks.NameOf(number, name).ToArray(), value.ReadChunk(number, chunk).ToArray()));
        return members;
    }

    /// <summary>Replies with a string.</summary>
    public static void Bulk(this ReplyWriter reply, in StoredString value) => reply.Bulk(value, 0, value.Length);

    /// <summary>Replies with a range of a string.</summary>
    public static void Bulk(this ReplyWriter reply, in StoredString value, int offset, int length)
    {
        if (value.IsChunked && reply.Format != ReplyFormat.Text)
        {
            value.CopyTo(offset, reply.BulkToFill(length));
            return;
        }
        if (value.IsChunked)
            reply.ThrowIfTooLong(length);
        reply.Bulk(value.Slice(offset, length));
    }

    // The log and the network repeat the key with each chunk.
    private static bool HasLongKey(ReadOnlySpan<byte> key) => key.Length > Chunks.Bytes;
}
