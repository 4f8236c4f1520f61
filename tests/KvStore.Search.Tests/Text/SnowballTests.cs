using System.IO.Compression;
using KvStore.Search.Text;

namespace KvStore.Search.Tests.Text;

/// <summary>Compares the stemmers with Snowball's vocabularies, from Debian's package <c>snowball-data</c>.</summary>
public sealed class SnowballTests
{
    private const string Folder = "/usr/share/snowball/data";

    // The words with another stem, in the sample and in all. docs/reference/search.md gives them as shares.
    private const string InSample =
        "arabic 2498, danish 1, finnish 38, french 6, german 4, greek 158, hindi 124, indonesian 64, portuguese 1";

    private const string InAll = "arabic 8048019, danish 1, finnish 608, french 79, german 70, greek 6131, "
        + "hindi 2956, indonesian 1223, portuguese 10";

    [Trait("Category", "Gate")]
    [Fact]
    public void A_sample_has_only_the_known_differences() =>
        Differences(lines => lines.Take(50_000).Where((_, i) => i % 20 == 0)).ShouldBe(InSample);

    [Trait("Category", "Slow")]
    [Fact]
    public void The_vocabularies_have_only_the_known_differences() => Differences(lines => lines).ShouldBe(InAll);

    private static string Differences(Func<IEnumerable<string>, IEnumerable<string>> choose) => string.Join(", ",
        from language in Stemmer.Names.Order(StringComparer.Ordinal)
        where language != Chinese.Name
        let pairs = choose(Lines(language, "voc.txt")).Zip(choose(Lines(language, "output.txt")))
        // A word that Snowball reduces to nothing is its own stem here.
        let count = pairs.Count(p => Stemmer.Stem(language, p.First) != (p.Second == "" ? p.First : p.Second))
        where count > 0
        select $"{language} {count}");

    private static IEnumerable<string> Lines(string language, string name)
    {
        var path = Path.Combine(Folder, language, name);
        using var reader = File.Exists(path + ".gz")
            ? new StreamReader(new GZipStream(File.OpenRead(path + ".gz"), CompressionMode.Decompress))
            : new StreamReader(path);
        while (reader.ReadLine() is { } line)
            yield return Utf8Text.Encode(line);
    }
}
