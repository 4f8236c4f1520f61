using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Protocol.Text;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// Explains a syntax error by how the command was typed. The gateway adds the hint to text replies, and <c>kv</c>
/// prints it after the error; RESP replies keep Redis's words.
/// </summary>
public static class TypingHints
{
    private static readonly string[] SyntaxErrors =
        ["ERR syntax error", "ERR unknown ", "ERR wrong number of arguments", "ERR value is not "];

    private static readonly string[] SetOptions =
        ["NX", "XX", "IFVERSION", "GET", "VERSION", "EX", "PX", "EXAT", "PXAT", "KEEPTTL"];

    /// <summary>The hint for an error reply, in one line; null if there is none.</summary>
    /// <param name="error">The error, beginning with its code.</param>
    /// <param name="command">The command's name and arguments.</param>
    public static string? For(string error, IReadOnlyList<byte[]> command)
    {
        ArgumentNullException.ThrowIfNull(command);
        if (!Array.Exists(SyntaxErrors, prefix => error.StartsWith(prefix, StringComparison.Ordinal)))
            return null;
        var hints = command.Select(static word => TypedCharacters.HintOnSpaces(word))
            .Concat(command.Select(static word => TypedCharacters.HintOnQuotes(word)))
            .Append(HintOnSet(command))
            .OfType<string>()
            .Distinct(StringComparer.Ordinal)
            .ToList();
        return hints.Count == 0 ? null : string.Join("; ", hints);
    }

    /// <summary>Adds the hint to the reply that was just written, if that is an error in text.</summary>
    internal static void AppendTo(ReplyWriter reply, RequestArguments arguments)
    {
        if (reply.TextError.IsEmpty)
            return;
        var command = new byte[arguments.Count][];
        for (var i = 0; i < command.Length; i++)
            command[i] = arguments[i].ToArray();
        if (For(Encoding.Latin1.GetString(reply.TextError), command) is { } hint)
            reply.AppendToTextError(hint);
    }

    // A word after the value that is no option is most likely the rest of the value.
    private static string? HintOnSet(IReadOnlyList<byte[]> command) =>
        command is [var name, _, _, var next, ..]
        && Ascii.EqualsIgnoreCase(name, "SET"u8)
        && !Array.Exists(SetOptions, option => Ascii.EqualsIgnoreCase(next, option))
            ? "quote a value that has spaces (SET key \"two words\"), or use PUT key two words"
            : null;
}
