using System.Text;
using KvStore.Core.Storage;
using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Protocol.Text;

/// <summary>
/// Names of entries as people are shown them: <c>user:1</c>, <c>user:1 field name</c>, <c>"a key" in database 3</c>.
/// </summary>
public static class EntryText
{
    /// <summary>
    /// The key, and the member and the database where there is more to it, quoted and escaped where they are not plain
    /// text.
    /// </summary>
    /// <param name="name">A <see cref="StorageKey"/>; an ordinary key is one.</param>
    public static string Of(ReadOnlySpan<byte> name)
    {
        var entry = StorageKey.Parse(name);
        var text = entry.IsExpiry ? $"expiry of {Quoted(entry.Key)}"
            : entry.IsMember ? $"{Quoted(entry.Key)} {OfMember(entry.Collection, entry.Member)}"
            : Quoted(entry.Key);
        return entry.Database == 0 ? text : $"{text} in database {entry.Database}";
    }

    /// <summary>A member of a collection: <c>field name</c>, <c>member a</c>, <c>entry 5-0</c>.</summary>
    public static string OfMember(KeyType type, ReadOnlySpan<byte> name) => type switch
    {
        KeyType.Set or KeyType.SortedSet => $"member {Quoted(name)}",
        KeyType.List => $"position {Convert.ToHexStringLower(name)}",
        // The name of a stream's entry begins with FF and the id. Its other members are the header and the groups.
        KeyType.Stream when name.Length > 2 * sizeof(ulong) && name[0] == 0xFF =>
            $"entry {ReadUInt64BigEndian(name[1..])}-{ReadUInt64BigEndian(name[(1 + sizeof(ulong))..])}",
        KeyType.Stream => $"metadata {Quoted(name)}",
        KeyType.Chunks when Chunks.IsValid(name, valueLength: 0) => $"at byte {Chunks.NumberOf(name) * Chunks.Bytes}",
        KeyType.Module => name.Length > 1 ? $"block {Convert.ToHexStringLower(name[1..])}" : "header",
        KeyType.Json => $"path {Quoted(name)}",
        _ => $"field {Quoted(name)}",
    };

    private static string Quoted(ReadOnlySpan<byte> bytes)
    {
        if (!TextQuoting.IsNeeded(bytes) && !bytes.Contains((byte)' '))
            return Encoding.UTF8.GetString(bytes);
        var quoted = new byte[TextQuoting.MaxLength(bytes.Length)];
        return Encoding.UTF8.GetString(quoted.AsSpan(0, TextQuoting.Write(quoted, bytes)));
    }
}
