using System.Text;
using KvStore.Core.Binary;

namespace KvStore.Core.Backup;

/// <summary>
/// The commands that recreate a definition, as the log and backups keep them. Two encodings in a row are again one.
/// Strings have one character for each byte.
/// <code>
/// commands = { count:4 { length:4 bytes:length } }     little-endian; count words, of which the second is a name
/// </code>
/// </summary>
public static class StoredCommands
{
    /// <summary>Encodes one command.</summary>
    public static string Encode(params IReadOnlyList<string> words)
    {
        var to = new ByteWriter(sizeof(int) + words.Sum(static word => sizeof(int) + word.Length));
        to.Int32(words.Count);
        foreach (var word in words)
            to.Block(Encoding.Latin1.GetBytes(word));
        return Encoding.Latin1.GetString(to.ToArray());
    }

    /// <summary>Decodes one command or more.</summary>
    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static IReadOnlyList<string[]> Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "definition");
        var commands = new List<string[]>();
        do
        {
            var words = new string[from.Count(sizeof(int))];
            for (var i = 0; i < words.Length; i++)
                words[i] = Encoding.Latin1.GetString(from.Block().Span);
            commands.Add(words.Length > 1 ? words : throw from.Malformed("a command without arguments"));
        }
        while (!from.IsEmpty);
        return commands;
    }
}
