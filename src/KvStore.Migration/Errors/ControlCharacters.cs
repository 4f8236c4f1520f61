using System.Buffers;
using System.Text;

namespace KvStore.Migration.Errors;

/// <summary>Keeps text from a node, such as errors and INFO, from controlling a terminal.</summary>
internal static class ControlCharacters
{
    /// <summary>Writes UTF-8 text with its control characters as <c>\x1b</c>, except tabs and line feeds.</summary>
    public static void Escape(IBufferWriter<byte> output, ReadOnlySpan<byte> text) => Escape(output, text, "\t\n");

    /// <summary>Escapes them all, so that a key cannot pass for further lines of a report.</summary>
    public static string OnOneLine(ReadOnlySpan<byte> key)
    {
        var line = new ArrayBufferWriter<byte>();
        Escape(line, key, kept: "");
        return Encoding.UTF8.GetString(line.WrittenSpan);
    }

    private static void Escape(IBufferWriter<byte> output, ReadOnlySpan<byte> text, string kept)
    {
        while (!text.IsEmpty)
        {
            Rune.DecodeFromUtf8(text, out var rune, out var length);
            if (Rune.IsControl(rune) && !kept.Contains((char)rune.Value, StringComparison.Ordinal))
            {
                foreach (var value in text[..length])
                    Encoding.ASCII.GetBytes($"\\x{value:x2}", output);
            }
            else
            {
                output.Write(text[..length]);
            }
            text = text[length..];
        }
    }
}
