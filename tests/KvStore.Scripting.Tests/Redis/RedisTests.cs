using System.Runtime.CompilerServices;

namespace KvStore.Scripting.Tests.Redis;

/// <summary>
/// What redis-server 7.4 answered, byte for byte, is what this store answers. The files beside this one have stories
/// of an empty store each: a title, then commands and replies as <see cref="CommandScript"/> reads them.
/// </summary>
public sealed class RedisTests
{
    public static TheoryData<string, string> Stories()
    {
        var data = new TheoryData<string, string>();
        foreach (var path in Directory.EnumerateFiles(Folder(), "*.txt").Order(StringComparer.Ordinal))
        {
            foreach (var title in File.ReadLines(path).Where(static line => line is ['#', ..]))
                data.Add(Path.GetFileName(path), title[2..]);
        }
        return data;
    }

    [Theory]
    [MemberData(nameof(Stories))]
    public void Scripts_are_answered_as_Redis_answers_them(string file, string title)
    {
        var text = File.ReadAllText(Path.Combine(Folder(), file));
        var begin = text.IndexOf($"# {title}\n", StringComparison.Ordinal) + title.Length + 3;
        var end = text.IndexOf("\n\n", begin, StringComparison.Ordinal);
        Scripts.Run(end < 0 ? text[begin..] : text[begin..end]);
    }

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
