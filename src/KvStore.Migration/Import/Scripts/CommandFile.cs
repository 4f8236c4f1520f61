using System.Text;
using System.Text.Unicode;
using KvStore.Client;
using KvStore.Migration.Import.Aof;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Text;
using KvStore.Protocol.Text;

namespace KvStore.Migration.Import.Scripts;

/// <summary>A command of a file, with its name in upper case.</summary>
/// <param name="Words">The name and the arguments.</param>
/// <param name="Position">Its line, or in RESP its first byte.</param>
/// <param name="IsTyped">False for RESP.</param>
internal readonly record struct FileCommand(KvValue[] Words, long Position, bool IsTyped)
{
    /// <summary>Why its line cannot be split, in which case only the name is known; otherwise null.</summary>
    public string? Fault { get; init; }

    public string Name => Words[0].ToString();

    public string Place => $"{(IsTyped ? "line" : "byte")} {Position}";
}

/// <summary>
/// Reads the files that people give to redis-cli: commands in RESP, or typed ones.
/// <code>
/// line = blank | "#" comment | [ repetitions ] command          quoted as in <see cref="TextTokenizer"/>
/// </code>
/// </summary>
internal static class CommandFile
{
    /// <summary>Redis's own limit for an argument.</summary>
    private const int MaxLineBytes = 512 * 1024 * 1024;

    /// <summary>Reads commands in RESP.</summary>
    /// <exception cref="DamagedInputException">The file is not valid RESP, or ends inside a command.</exception>
    public static IEnumerable<FileCommand> ReadResp(Stream file)
    {
        file.Position = 0;
        var reader = new AofReader(file);
        while (reader.Read() is { } words)
            yield return Named(words, reader.Start, isTyped: false);
        if (reader.IsTorn)
            throw DamagedInputException.AtByte(reader.Start, "the file ends inside this command");
    }

    /// <summary>Reads one command from each line.</summary>
    /// <exception cref="DamagedInputException">A line is too long, or not valid in the encoding.</exception>
    public static IEnumerable<FileCommand> ReadTyped(TextFile file)
    {
        var lines = new LineReader(file.OpenUtf8(), MaxLineBytes);
        while (ReadWords(file, lines, out var fault) is { } words)
        {
            if (fault is not null)
            {
                yield return Named([words.FirstOrDefault("")], lines.Number, isTyped: true) with { Fault = fault };
                continue;
            }
            var repetitions = 1L;
            if (words is [var first, _, ..] && first.TryGetInteger(out var count) && count > 0)
                (repetitions, words) = (count, words[1..]);
            for (var i = 0L; i < repetitions && words.Length > 0; i++)
                yield return Named(words, lines.Number, isTyped: true);
        }
    }

    private static FileCommand Named(KvValue[] words, long position, bool isTyped)
    {
        words[0] = words[0].ToString().ToUpperInvariant();
        return new(words, position, isTyped);
    }

    // Null at the end of the file.
    private static KvValue[]? ReadWords(TextFile file, LineReader lines, out string? fault)
    {
        fault = null;
        try
        {
            if (!lines.TryRead(out var line))
                return null;
            if (line.Span.TrimStart(" \t"u8) is [(byte)'#', ..])
                return [];
            if (!Utf8.IsValid(line.Span))
                throw file.Invalid();
            _ = TextLine.TrySplit(line.Span, out var words, out fault);
            return [.. words];
        }
        catch (DecoderFallbackException)
        {
            throw file.Invalid();
        }
        catch (FormatException error)
        {
            throw DamagedInputException.AtLine(lines.Number, error.Message);
        }
    }
}
