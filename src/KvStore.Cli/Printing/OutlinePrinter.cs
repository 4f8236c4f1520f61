using System.Buffers;
using System.Text;
using KvStore.Client;

namespace KvStore.Cli.Printing;

/// <summary>Prints replies indented, with <c>name: value</c> for a pair and <c>- value</c> for an element.</summary>
/// <param name="showsEmpty">Whether a value without elements is shown as <c>(empty)</c>, or left out.</param>
internal sealed class OutlinePrinter(bool showsEmpty)
{
    /// <summary>True for the maps of search commands. Scripts rely on the flat output of all others.</summary>
    public static bool Suits(IReadOnlyList<byte[]> command, Reply reply) =>
        command is [[_, _, _, ..] name, ..] && Ascii.EqualsIgnoreCase(name.AsSpan(0, 3), "FT."u8)
        && reply is { Kind: ReplyKind.Map } or { Items: [{ Kind: ReplyKind.Map }, ..] };

    public static bool IsDeep(Reply reply) => IsNested(reply) && reply.Items.Any(IsNested);

    public void Write(IBufferWriter<byte> output, Reply reply)
    {
        foreach (var line in Lines(reply))
            Encoding.Latin1.GetBytes(line + "\n", output);
    }

    // One character for each byte. The reader has bounded the depth.
    private IEnumerable<string> Lines(Reply reply)
    {
        if (!IsNested(reply))
            return [Text(reply)];
        if (reply.Items.Count == 0)
            return showsEmpty ? ["(empty)"] : [];
        return reply.Kind == ReplyKind.Map
            ? reply.Items.Chunk(2).SelectMany(pair => Pair(pair[0], pair[1]))
            : reply.Items.SelectMany(item => Lines(item).Select(static (line, i) => (i == 0 ? "- " : "  ") + line));
    }

    private IEnumerable<string> Pair(Reply name, Reply value) => value.Items.Count == 0
        ? Lines(value).Select(line => $"{Text(name)}: {line}")
        : Lines(value).Select(static line => "  " + line).Prepend($"{Text(name)}:");

    private static bool IsNested(Reply reply) => reply.Kind is ReplyKind.Map or ReplyKind.Array or ReplyKind.Set;

    private static string Text(Reply reply)
    {
        var text = new ArrayBufferWriter<byte>();
        ReplyPrinter.Write(text, reply);
        return Encoding.Latin1.GetString(text.WrittenSpan).TrimEnd('\n');
    }
}
