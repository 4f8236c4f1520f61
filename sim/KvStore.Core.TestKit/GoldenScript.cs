using System.Text;

namespace KvStore.Core.TestKit;

/// <summary>
/// A story in a file that is read as documentation: commands, then <c>---</c>, then their output, then an empty line.
/// KVSTORE_UPDATE_SCRIPTS=1 writes the current output into the file, for a reviewer to read in the diff.
/// </summary>
internal static class GoldenScript
{
    /// <summary>The names of the scripts in a folder.</summary>
    public static IEnumerable<string> In(string folder) =>
        Directory.EnumerateFiles(folder, "*.txt").Select(static f => Path.GetFileName(f)).Order(StringComparer.Ordinal);

    /// <summary>Runs a script, and returns its text with the current output.</summary>
    /// <param name="path">Its file.</param>
    /// <param name="run">Runs the words of one command, and appends its output.</param>
    public static string Play(string path, Action<string[], StringBuilder> run)
    {
        var (text, output, isOutput) = (new StringBuilder(), new StringBuilder(), false);
        foreach (var line in File.ReadAllText(path).TrimEnd('\n').Split('\n').Append(""))
        {
            if (isOutput && line.Length > 0)
                continue;
            if (isOutput)
            {
                text.Append("---\n").Append(output.Length == 0 ? "nothing\n" : output).Append('\n');
                output.Clear();
            }
            else if (line != "---")
            {
                text.Append(line).Append('\n');
                if (line.Length > 0 && line[0] != '#')
                    run(line.Split(' '), output);
            }

            isOutput = line == "---";
        }

        var played = text.ToString().TrimEnd('\n') + "\n";
        if (Environment.GetEnvironmentVariable("KVSTORE_UPDATE_SCRIPTS") == "1")
            File.WriteAllText(path, played);
        return played;
    }
}
