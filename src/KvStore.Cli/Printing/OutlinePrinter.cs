using System.Buffers;
using System.Text;
using KvStore.Client;

namespace KvStore.Cli.Printing;

/// <summary>
/// Prints nested maps indented, with <c>name: value</c> for a pair and <c>- value</c> for an element. A pair whose
/// value has no elements is left out.
/// </summary>
internal static class OutlinePrinter
{
    /// <summary>True for the maps of search commands. Scripts rely on the flat output of all others.</summary>
    public static bool Suits(IReadOnlyList<byte[]> command, Reply reply) =>
        command is [[_, _, _, ..] name, ..] && Ascii.EqualsIgnoreCase(name.AsSpan(0, 3), "FT."u8)
        && reply is { Kind: ReplyKind.Map } or { Items: [{ Kind: ReplyKind.Map }, ..] };

    public static void Write(IBufferWriter<byte> output, Reply reply)
    {
        foreach (var line in Lines(reply))
            Encoding.Latin1.GetBytes(line + "\n", output);
    }

    // One character for each byte. The reader has bounded the depth.
    private static IEnumerable<string> Lines(Reply reply) =>
        !IsNested(reply) ? [Text(reply)]
            : reply.Kind == ReplyKind.Map ? reply.Items.Chunk(2).SelectMany(static pair => Pair(pair[0], pair[1]))
            : reply.Items.SelectMany(static item => Lines(item).Select((line, i) => (i == 0 ? "- " : "  ") + line));

    private static IEnumerable<string> Pair(Reply name, Reply value) =>
        !IsNested(value) ? [$"{Text(name)}: {Text(value)}"]
            : value.Items.Count == 0 ? []
            : Lines(value).Select(static line => "  " + line).Prepend($"{Text(name)}:");

    private static bool IsNested(Reply reply) => reply.Kind is ReplyKind.Map or ReplyKind.Array or ReplyKind.Set;

    private static string Text(Reply reply)
    {
        var text = new ArrayBufferWriter<byte>();
        ReplyPrinter.Write(text, reply);
        return Encoding.Latin1.GetString(text.WrittenSpan).TrimEnd('\n');
    }
}
