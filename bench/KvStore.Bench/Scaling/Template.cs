using System.Buffers;
using System.Globalization;
using System.Text;

namespace KvStore.Bench.Scaling;

/// <summary>
/// Turns the text of a case into requests, for keys of a size.
/// <code>
/// N, N/2, N/10  the size, or a part of it       (a b)    repeated for each member: the first N/10, or N in a fill
/// #             the member's number             LENGTH   the number of repeats
/// m:5           m:0000005, which sorts as 5     DEGREES  a random number from 0 to 10
/// BYTES         N random letters                ONES     N ones, with commas between
/// REPLY         the previous command's reply    FILL     as a command: the fixture's fill
/// </code>
/// A command with # and no parentheses is itself repeated.
/// </summary>
internal sealed class Template(string text, int size)
{
    private readonly string[][] _parts =
        [.. text.Split('(', ')').Select(static part => part.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    private readonly Random _random = new(1);

    public bool IsRepeated => _parts.Length > 1 || text.Contains('#', StringComparison.Ordinal);

    /// <summary>Encodes the requests for a range of members, and counts them.</summary>
    public (ReadOnlyMemory<byte> Bytes, int Count) Encode(int first, int length, ReadOnlyMemory<byte> reply)
    {
        var bytes = new ArrayBufferWriter<byte>();
        void Write(string[] words, int member)
        {
            foreach (var word in words)
            {
                var value = word == "REPLY" ? reply.Span : Encoding.ASCII.GetBytes(Expand(word, member, length));
                WriteHead(bytes, '$', value.Length);
                bytes.Write(value);
                bytes.Write("\r\n"u8);
            }
        }
        if (_parts is [var head, var repeated, var tail])
        {
            WriteHead(bytes, '*', head.Length + (length * repeated.Length) + tail.Length);
            Write(head, first);
            for (var i = 0; i < length; i++)
                Write(repeated, first + i);
            Write(tail, first);
            return (bytes.WrittenMemory, 1);
        }
        var count = IsRepeated ? length : 1;
        for (var i = 0; i < count; i++)
        {
            WriteHead(bytes, '*', _parts[0].Length);
            Write(_parts[0], first + i);
        }
        return (bytes.WrittenMemory, count);
    }

    private static void WriteHead(ArrayBufferWriter<byte> bytes, char kind, int length)
    {
        System.Text.Unicode.Utf8.TryWrite(
            bytes.GetSpan(16), CultureInfo.InvariantCulture, $"{kind}{length}\r\n", out var written);
        bytes.Advance(written);
    }

    private static string Put(string word, string mark, int number) => word.Replace(
        mark,
        number.ToString(word.Contains("m:", StringComparison.Ordinal) ? "D7" : null, CultureInfo.InvariantCulture),
        StringComparison.Ordinal);

    private string Expand(string word, int member, int length) => word switch
    {
        "LENGTH" => Put(word, word, length),
        "DEGREES" => (10 * _random.NextDouble()).ToString(CultureInfo.InvariantCulture),
        "BYTES" => new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", size),
        "N" or "m:N" => Put(word, "N", size),
        ['{', ..] => word.Replace("ONES", string.Join(',', Enumerable.Repeat('1', size)), StringComparison.Ordinal),
        _ when word.Contains('#', StringComparison.Ordinal) => Put(word, "#", member),
        _ when word.Contains('/', StringComparison.Ordinal) => Put(Put(word, "N/2", size / 2), "N/10", size / 10),
        _ => word,
    };
}
