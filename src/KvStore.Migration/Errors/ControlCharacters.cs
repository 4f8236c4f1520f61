using System.Buffers;
using System.Text;

namespace KvStore.Migration.Errors;

/// <summary>Keeps text from a node, such as errors and INFO, from controlling a terminal.</summary>
internal static class ControlCharacters
{
    /// <summary>Writes UTF-8 text with its control characters as <c>\x1b</c>, except tabs and line feeds.</summary>
    public static void Escape(IBufferWriter<byte> output, ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            Rune.DecodeFromUtf8(text, out var rune, out var length);
            if (Rune.IsControl(rune) && rune.Value is not ('\t' or '\n'))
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
