using System.Buffers;
using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Protocol.Text;

namespace KvStore.Cli.Sessions;

/// <summary>SUBSCRIBE and its kin: prints messages as they come, until Ctrl-C or the end of the connection.</summary>
internal static class SubscriberCommand
{
    /// <summary>Whether a command is one of them.</summary>
    public static bool Is(IReadOnlyList<byte[]> command) =>
        Ascii.EqualsIgnoreCase(command[0], "SUBSCRIBE"u8)
        || Ascii.EqualsIgnoreCase(command[0], "PSUBSCRIBE"u8)
        || Ascii.EqualsIgnoreCase(command[0], "SSUBSCRIBE"u8);

    /// <summary>Sends the command; returns when the server refuses it.</summary>
    /// <exception cref="NoConnectionException">The connection broke.</exception>
    public static async Task<int> RunAsync(
        NodeConnection connection, IReadOnlyList<byte[]> command, CommandLine line, Terminal terminal)
    {
        var received = await connection.SubscribeAsync(command);
        while (!received.IsError)
        {
            if (line.Json)
                ReplyOutput.Print(received, line, terminal);
            else
                terminal.WriteOutput(Line(received));
            received = await connection.ReceiveAsync();
        }
        return ReplyOutput.Print(received, line, terminal);
    }

    // As lines of text that subscribe are answered: the words of a message in one line, the last of them as it is.
    internal static ReadOnlySpan<byte> Line(Reply message)
    {
        var text = new ArrayBufferWriter<byte>();
        for (var i = 0; i < message.Items.Count; i++)
        {
            var item = message.Items[i];
            var hasNext = i + 1 < message.Items.Count;
            if (hasNext && item.Bytes.Span.Contains((byte)' '))
                Quote(text, item.Bytes.Span);
            else
                Print(text, item);
            text.Write(hasNext ? " "u8 : "\n"u8);
        }
        return text.WrittenSpan;
    }

    private static void Quote(ArrayBufferWriter<byte> text, ReadOnlySpan<byte> value) =>
        text.Advance(TextQuoting.Write(text.GetSpan(TextQuoting.MaxLength(value.Length)), value));

    private static void Print(ArrayBufferWriter<byte> text, Reply item)
    {
        var value = new ArrayBufferWriter<byte>();
        ReplyPrinter.Write(value, item);
        text.Write(value.WrittenSpan[..^1]);
    }
}
