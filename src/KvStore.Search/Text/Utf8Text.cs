using System.Text;
using System.Text.Unicode;

namespace KvStore.Search.Text;

/// <summary>Converts between this project's strings, which have one character for each byte, and UTF-16.</summary>
internal static class Utf8Text
{
    /// <summary>Null if the bytes are not UTF-8.</summary>
    public static string? Decode(string text)
    {
        if (Ascii.IsValid(text))
            return text;
        var bytes = Encoding.Latin1.GetBytes(text);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
    }

    public static string Encode(string characters) =>
        Ascii.IsValid(characters) ? characters : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(characters));
}
