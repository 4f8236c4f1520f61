using System.Diagnostics;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>A file of commands for <c>redis-cli --pipe</c>. Disposing it deletes the file.</summary>
internal sealed class Pipe : IDisposable
{
    private readonly string _path;

    /// <summary>Writes commands whose words are separated by blanks.</summary>
    public Pipe(Launcher launcher, IEnumerable<string> commands)
    {
        _path = Path.Combine(launcher.FolderOf("pipes"), launcher.NextName("pipe"));
        using var file = new StreamWriter(_path, append: false, Encoding.ASCII);
        foreach (var words in commands.Select(static command => command.Split(' ')))
        {
            file.Write($"*{words.Length}\r\n");
            foreach (var word in words)
                file.Write($"${word.Length}\r\n{word}\r\n");
            Commands++;
        }
    }

    public int Commands { get; }

    /// <summary>Sends the commands and returns the seconds that they took. Throws if one fails.</summary>
    public async Task<double> SendAsync(Server server)
    {
        var clock = Stopwatch.StartNew();
        // The shell gives redis-cli the file itself, so this process takes no CPU time from the servers.
        using var process = Process.Start(
            new ProcessStartInfo("sh", ["-c", $"exec redis-cli -p {server.Port} --pipe < \"$0\" 2>&1", _path])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
            })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output.Contains($"errors: 0, replies: {Commands}", StringComparison.Ordinal)
            ? clock.Elapsed.TotalSeconds
            : throw new InvalidOperationException(
                $"Loading {server.Name} failed: {string.Join(' ', output.Split('\n').Take(5))}");
    }

    public void Dispose() => File.Delete(_path);
}
