using System.Buffers;
using System.Text;
using KvStore.Cli.Printing;
using KvStore.Client;

namespace KvStore.Cli.Tests;

public sealed class ReplyPrinterTests
{
    [Theory]
    [InlineData("+OK\r\n", "OK\n")]
    [InlineData("-ERR no\r\n", "ERR no\n")]
    [InlineData("-LOADING no\r\n", "ERR LOADING no\n")]
    [InlineData(":-12\r\n", "-12\n")]
    [InlineData("$5\r\na\r\nb\0\r\n", "\"a\\r\\nb\\x00\"\n")]
    [InlineData("$0\r\n\r\n", "\"\"\n")]
    [InlineData("$-1\r\n", "(nil)\n")]
    [InlineData("*-1\r\n", "(nil)\n")]
    [InlineData("_\r\n", "(nil)\n")]
    [InlineData("#t\r\n", "1\n")]
    [InlineData(",1.5\r\n", "1.5\n")]
    [InlineData("(123456789012345678901\r\n", "123456789012345678901\n")]
    [InlineData("=8\r\ntxt:a\r\nb\r\n", "a\nb\n")]
    [InlineData("!5\r\nERR x\r\n", "ERR x\n")]
    [InlineData("-ERR \e[2J\r\n", "ERR \\x1b[2J\n")]
    [InlineData("+\a\u00c2\u009b\u00c3\u00a9\u00ff\r\n", "\\x07\\xc2\\x9b\u00c3\u00a9\u00ff\n")]
    [InlineData("=11\r\ntxt:a\e\rb\t\r\n\r\n", "a\\x1b\\x0db\t\n")]
    [InlineData("*0\r\n", "")]
    [InlineData("*2\r\n$1\r\na\r\n*2\r\n:1\r\n*0\r\n", "a\n1\n")]
    [InlineData("%1\r\n+k\r\n~1\r\n:1\r\n", "k\n1\n")]
    [InlineData(">1\r\n+k\r\n", "k\n")]
    [InlineData("|1\r\n+ttl\r\n:5\r\n*1\r\n|1\r\n+a\r\n+b\r\n+v\r\n", "v\n")]
    public void A_reply_prints_as_in_the_text_protocol(string bytes, string printed)
    {
        var reader = new ReplyReader();
        reader.Append(Encoding.Latin1.GetBytes(bytes));
        reader.TryRead(out var reply).ShouldBeTrue();
        var output = new ArrayBufferWriter<byte>();
        ReplyPrinter.Write(output, reply);
        Encoding.Latin1.GetString(output.WrittenSpan).ShouldBe(printed);
    }

    [Fact]
    public void Only_the_maps_of_search_commands_print_as_an_outline()
    {
        var reader = new ReplyReader();
        reader.Append("%3\r\n+results\r\n*1\r\n%2\r\n+id\r\n+é\r\n+fields\r\n%1\r\n+v\r\n$2\r\n\e\n\r\n"u8);
        reader.Append("+warning\r\n*0\r\n+total\r\n:1\r\n"u8);
        reader.TryRead(out var reply).ShouldBeTrue();
        var output = new ArrayBufferWriter<byte>();

        new OutlinePrinter(showsEmpty: false).Write(output, reply);

        Encoding.UTF8.GetString(output.WrittenSpan)
            .ShouldBe("results:\n  - id: é\n    fields:\n      v: \"\\x1b\\n\"\ntotal: 1\n");
        OutlinePrinter.Suits([[.. "ft.search"u8]], reply).ShouldBeTrue();
        OutlinePrinter.Suits([[.. "XINFO"u8]], reply).ShouldBeFalse();
    }

    [Fact]
    public void Reports_escape_control_characters()
    {
        using var output = new MemoryStream();
        var terminal = new Terminal(Stream.Null, output, output);
        terminal.WriteLine("node \e[2J\r\nnext");
        terminal.WriteError("kv: \a");
        Encoding.UTF8.GetString(output.ToArray()).ShouldBe("node \\x1b[2J\nnext\nkv: \\x07\n");
    }
}
