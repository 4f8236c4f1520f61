using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Protocol.Text;

/// <summary>
/// Names of entries as people are shown them: <c>user:1</c>, <c>user:1 field name</c>, <c>"a key" in database 3</c>.
/// </summary>
public static class EntryText
{
    /// <summary>
    /// The key, and the field and the database where there is more to it, quoted and escaped where they are not plain
    /// text.
    /// </summary>
    /// <param name="name">A <see cref="StorageKey"/>; an ordinary key is one.</param>
    public static string Of(ReadOnlySpan<byte> name)
    {
        var entry = StorageKey.Parse(name);
        var text = entry.IsExpiry ? $"expiry of {Quoted(entry.Key)}"
            : entry.IsMember ? $"{Quoted(entry.Key)} field {Quoted(entry.Member)}"
            : Quoted(entry.Key);
        return entry.Database == 0 ? text : $"{text} in database {entry.Database}";
    }

    private static string Quoted(ReadOnlySpan<byte> bytes)
    {
        if (!TextQuoting.IsNeeded(bytes) && !bytes.Contains((byte)' '))
            return Encoding.UTF8.GetString(bytes);
        var quoted = new byte[TextQuoting.MaxLength(bytes.Length)];
        return Encoding.UTF8.GetString(quoted.AsSpan(0, TextQuoting.Write(quoted, bytes)));
    }
}
