using System.Diagnostics;
using System.Text;
using KvStore.Search.Text;

namespace KvStore.Search.Tests.Text;

public sealed class CasingTests
{
    // Three lines, each with all the characters of Python's version of Unicode.
    private const string Script = """
        import sys, unicodedata
        known = [c for c in map(chr, range(33, 0x110000)) if unicodedata.category(c) not in ('Cn', 'Cs')]
        sys.stdout.buffer.write('\n'.join(' '.join(map(f, known)) for f in (str, str.lower, str.casefold)).encode())
        """;

    [Theory]
    [InlineData("İIı", "i\u0307iı", "i\u0307iı")]
    [InlineData("Straße ẞ ﬁ", "straße ß ﬁ", "strasse ss fi")]
    [InlineData("ΟΔΟΣ οδος", "οδοσ οδος", "οδοσ οδοσ")]
    [InlineData("\uA7CB\U00010D50", "\u0264\U00010D70", "\u0264\U00010D70")] // Unicode 16, which an older ICU lacks.
    public void Folding_unites_more_letters_than_lower_case(string text, string lower, string folded)
    {
        Casing.Lower(Utf8Text.Encode(text)).ShouldBe(Utf8Text.Encode(lower));
        Casing.Fold(Utf8Text.Encode(text)).ShouldBe(Utf8Text.Encode(folded));
    }

    [Trait("Category", "Gate")]
    [Fact]
    public void Every_character_is_mapped_as_in_Python()
    {
        using var python = Process.Start(new ProcessStartInfo("python3", ["-c", Script])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.Latin1,
        })!;
        var lines = Array.ConvertAll(python.StandardOutput.ReadToEnd().Split('\n'), line => line.Split(' '));

        lines[0].Length.ShouldBeGreaterThan(250_000);
        lines[0].Where((c, i) => Casing.Lower(c) != lines[1][i]).Select(Utf8Text.Decode).ShouldBeEmpty();
        lines[0].Where((c, i) => Casing.Fold(c) != lines[2][i]).Select(Utf8Text.Decode).ShouldBeEmpty();
    }
}
