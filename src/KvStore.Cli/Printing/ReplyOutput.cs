using System.Buffers;
using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Client;
using KvStore.Serving.Dispatch;

namespace KvStore.Cli.Printing;

/// <summary>Prints replies in the format that the command line asks for.</summary>
internal static class ReplyOutput
{
    /// <summary>Prints a reply, and returns its exit code. An error goes to stderr, except as JSON.</summary>
    public static int Print(Reply reply, CommandLine line, Terminal terminal, bool asOutline = false)
    {
        var text = new ArrayBufferWriter<byte>();
        if (line.Json)
            JsonPrinter.Write(text, reply);
        else if (asOutline)
            new OutlinePrinter(showsEmpty: terminal.IsInteractive).Write(text, reply);
        else
            ReplyPrinter.Write(text, reply);
        var bytes = reply.IsError ? WithoutPasswords(text.WrittenSpan, terminal) : text.WrittenSpan;
        if (reply.IsError && !line.Json)
            terminal.WriteError(bytes);
        else
            terminal.WriteOutput(bytes);
        return reply.IsError ? ExitCode.ErrorReply : ExitCode.Ok;
    }

    /// <summary>Prints a reply, and after an error a hint if <paramref name="command"/> looks mistyped.</summary>
    public static int Print(Reply reply, IReadOnlyList<byte[]> command, CommandLine line, Terminal terminal)
    {
        var asOutline = OutlinePrinter.Suits(command, reply)
            || (terminal.IsInteractive && OutlinePrinter.IsDeep(reply));
        var exitCode = Print(reply, line, terminal, asOutline);
        if (!reply.IsError || line.Json)
            return exitCode;
        if (HintFor(reply.ToString(), command) is { } hint)
            terminal.WriteError($"kv: {hint}");
        else
            terminal.Suggest(KnownWords.CommandLike(command, reply.ToString()));
        return exitCode;
    }

    // A server quotes the words that it does not understand. Other errors keep their bytes, which need not be UTF-8.
    private static ReadOnlySpan<byte> WithoutPasswords(ReadOnlySpan<byte> error, Terminal terminal)
    {
        var text = Encoding.UTF8.GetString(error);
        var shown = terminal.Mask.Hide(text);
        return shown == text ? error : Encoding.UTF8.GetBytes(shown);
    }

    private static string? HintFor(string error, IReadOnlyList<byte[]> command) =>
        error.Split(' ') is ["MOVED", _, var address]
            ? $"the node is in cluster mode, and another group has this key: use --at {address}, or send KVCLUSTER FORWARD first"
            : TypingHints.For(error, command);
}
