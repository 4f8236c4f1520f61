using System.Text;
using KvStore.Commands;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Text;
using KvStore.Protocol.Text;

namespace KvStore.Cli.Import;

/// <summary>How much a text looks like typed commands rather than CSV.</summary>
internal enum CommandLikeness
{
    None,

    /// <summary>It is more likely CSV whose keys begin like commands, such as "Copy link".</summary>
    Slight,

    /// <summary>Both readings are plausible.</summary>
    Ambiguous,

    Certain,
}

/// <summary>The first lines of a text file, which tell commands from CSV. Neither has a signature.</summary>
internal sealed class TextSample
{
    private const int SampleLines = 100;
    private const int SampleBytes = 1024 * 1024;

    /// <summary>Enough to recognise a line, and a bound on the time that patterns take.</summary>
    private const int MaxLineChars = 4096;

    private const string Delimiters = ",;\t|";

    private readonly TextFile _file;

    public TextSample(TextFile file)
    {
        _file = file;
        var text = file.ReadStart(SampleBytes);
        var all = text.Split(['\r', '\n'], StringSplitOptions.TrimEntries)
            .Where(static line => line.Length > 0).ToList();
        FirstLine = Cut(all.FirstOrDefault(""));
        HasDelimiter = text.AsSpan().ContainsAny(Delimiters) || file.Length > SampleBytes
            || FirstLine.TrimStart('"').StartsWith("sep=", StringComparison.OrdinalIgnoreCase);
        Lines = [.. all.Where(static line => line[0] != '#').Take(SampleLines).Select(Cut)];
    }

    public string FirstLine { get; }

    /// <summary>Without blank lines and comments.</summary>
    public IReadOnlyList<string> Lines { get; }

    /// <summary>False if the file cannot be CSV.</summary>
    public bool HasDelimiter { get; }

    /// <summary>Whether it has two columns, and its first key is no assignment, markup or sentence.</summary>
    public bool IsPlainTable => Delimiters.Any(delimiter =>
        !FirstLine.Split(delimiter)[0].AsSpan().ContainsAny("=<( ") && HasTwoColumns(delimiter));

    /// <summary>How much it looks like a file of commands.</summary>
    /// <param name="isNamedCsv">The name of the file then outweighs anything but a lack of columns.</param>
    public CommandLikeness Judge(bool isNamedCsv)
    {
        var names = Lines.Select(CommandNameOf).ToList();
        var found = names.OfType<string>().ToList();
        var areUpperCase = found.TrueForAll(static name => !name.Any(char.IsLower));
        var areMost = 2 * found.Count > names.Count;
        if (found.Count > 0 && !HasDelimiter && (areMost || areUpperCase))
            return CommandLikeness.Certain;
        if (!areMost)
            return areUpperCase && found.Exists(IsWrite) ? CommandLikeness.Slight : CommandLikeness.None;
        // The first line may be a header, or begin a cell that has a script of many lines.
        var arePhrases = found.Exists(static name => name.Any(char.IsUpper) && name.Any(char.IsLower));
        if (names[0] is null || arePhrases)
            return CommandLikeness.Slight;
        if (!Delimiters.Any(HasTwoColumns))
            return CommandLikeness.Certain;
        if (isNamedCsv || !found.Exists(IsWrite))
            return CommandLikeness.Slight;
        var areAll = found.Count == names.Count;
        return areUpperCase && areAll ? CommandLikeness.Certain
            : areUpperCase || areAll ? CommandLikeness.Ambiguous
            : CommandLikeness.Slight;
    }

    private static string Cut(string line) => line[..Math.Min(line.Length, MaxLineChars)];

    private static bool IsWrite(string name) => StoreCommands.Table.Find(Encoding.UTF8.GetBytes(name))!.MayWrite;

    // The name as it is written; null if the line is no command, or has too few or too many words for it.
    private static string? CommandNameOf(string line)
    {
        var isWhole = TextLine.TrySplit(Encoding.UTF8.GetBytes(line), out var words) && line.Length < MaxLineChars;
        if (words.Count == 0 || StoreCommands.Table.Find(words[0]) is not { } command)
            return null;
        // Such as "type<tab>text", a row of two columns.
        var isRow = line.Split('\t') is [var key, _] && !key.Contains(' ');
        return !isRow && (!isWhole || command.Accepts(words.Count)) ? Encoding.UTF8.GetString(words[0]) : null;
    }

    private bool HasTwoColumns(char delimiter)
    {
        try
        {
            using var rows = new CsvRows(_file, delimiter, skippedLines: 0, hasQuoting: delimiter != '\t');
            var count = 0;
            for (; count < SampleLines && rows.MoveNext(); count++)
            {
                if (rows.Cells < 2 || rows.UsedCells > 2)
                    return false;
            }
            return count > 0;
        }
        catch (Exception error) when (error is DamagedInputException or DecoderFallbackException)
        {
            return false;
        }
    }
}
