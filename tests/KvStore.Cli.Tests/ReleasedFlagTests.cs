using KvStore.Cli.Arguments;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Tests;

public sealed class ReleasedFlagTests : IDisposable
{
    // The parser reads the file of --password-file, so it has to exist.
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Every_released_verb_and_flag_is_accepted()
    {
        File.WriteAllText(_file, "password");
        ReleasedList.ShouldBeKept("kv-flags.txt", IsAccepted);
    }

    private bool IsAccepted(string entry)
    {
        string[] words = [.. entry.Split(' ').Select(word => word == "FILE" ? _file : word)];
        try
        {
            var line = CommandLine.Parse(words);
            // An unknown verb is no error: the parser takes it for a host name.
            return words[0].StartsWith('-') || line.Cluster is not null || line.Data is not null;
        }
        catch (UsageException)
        {
            return false;
        }
    }
}
