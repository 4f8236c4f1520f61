using System.Text.RegularExpressions;
using KvStore.Hocon;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>Tells a redis.conf from HOCON by its content, since both end in <c>.conf</c>.</summary>
internal static partial class ConfigSyntax
{
    /// <summary>The file's settings; null if it is a redis.conf.</summary>
    /// <exception cref="HoconException">It is invalid HOCON.</exception>
    public static HoconObject? ParseHocon(string path, string text)
    {
        // A file may consist of quoted includes, which both syntaxes have.
        List<string> texts = [text];
        var options = new HoconOptions
        {
            Include = (name, from) =>
            {
                var included = HoconOptions.Default.Include(name, from);
                texts.Add(included?.Text ?? "");
                return included;
            },
        };
        try
        {
            // "requirepass a=b" is valid HOCON, but sets nothing.
            var hocon = HoconDocument.Parse(text, path, options);
            return hocon.Keys.Any(static key => key is "kv" or "akka") || !AreDirectives(texts) ? hocon : null;
        }
        catch (HoconException) when (AreDirectives(texts))
        {
            return null;
        }
    }

    private static bool AreDirectives(List<string> texts)
    {
        var lines = texts.SelectMany(DirectiveReader.Statements)
            .Select(static line => line.Text)
            .Where(static line => !HoconInclude().IsMatch(line));
        // The first line that belongs to only one of the syntaxes decides.
        return lines.TakeWhile(static line => !HoconSection().IsMatch(line))
            .Any(static line => RedisDirectives.IsKnown(NameAndValue().Match(line).Groups["name"].Value));
    }

    [GeneratedRegex("""^include\s*(?:"|\w+\()""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex HoconInclude();

    [GeneratedRegex("""^(?:\{|"?(?:kv|akka)\b)""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex HoconSection();

    [GeneratedRegex(@"^(?<name>[\w-]+)\s+(?![\s={]|\+=|:[^:])", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NameAndValue();
}
