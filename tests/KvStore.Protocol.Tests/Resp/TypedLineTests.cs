using KvStore.Protocol.Resp;

namespace KvStore.Protocol.Tests.Resp;

/// <summary>Lines as editors save them, followed by an orderly end of the input.</summary>
public sealed class TypedLineTests
{
    private const string Cr = "error(ERR Protocol error: a carriage return (CR) alone does not end a line; "
        + "end each command with LF or CRLF)";

    private const string Utf16 = "error(ERR Protocol error: the input is UTF-16; send it as UTF-8)";
    private const string Unbalanced = "error(ERR Protocol error: unbalanced quotes in request";

    private static readonly RequestLimits Limits = new() { MaxLineBytes = 24 };

    [Theory]
    [InlineData("SET a b", "text[SET|a|b]set")]
    [InlineData("GET a\nSET a \"b c\"", "text[GET|a]get text[SET|a|b c]set")]
    [InlineData("GET a\r", "text[GET|a]get")]
    [InlineData("GET a\r\nGET b", "resp[GET|a]get resp[GET|b]get")]
    [InlineData("*1\r\n$4\r\nPING\r\nGET b", "resp[PING]ping resp[GET|b]get")]
    [InlineData("GET a\n  ", "text[GET|a]get")]
    public void A_last_line_without_a_newline_is_a_command(string input, string expected) =>
        ShouldParse(input, expected);

    [Theory]
    [InlineData("SET a \"b", Unbalanced + ")")]
    [InlineData("SET a 3456789012345678901234", "error(ERR line exceeds kv.limits.line (24 bytes))")]
    [InlineData("POST / HTTP/1.1", "")]
    public void A_malformed_last_line_is_no_command(string input, string expected) => ShouldParse(input, expected);

    [Fact]
    public void No_beginning_of_an_array_is_a_command()
    {
        const string array = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$7\r\nSET b c\r\n";
        for (var length = 0; length < array.Length; length++)
            ShouldParse(array[..length], "");
    }

    [Theory]
    [InlineData("SET a 1\rGET a\r", Cr)]
    [InlineData("PUT a 1\rPUT b 2", Cr)]
    [InlineData("PUT a 1\rPUT b 2\rPUT c 3\rPUT d 4\r", Cr)]
    [InlineData("DEL a\rGET b\nPING\n", Cr + " text[PING]ping")]
    public void Lines_that_end_in_CR_are_refused_and_never_joined(string input, string expected) =>
        ShouldParse(input, expected);

    [Theory]
    [InlineData("PUT a 1\r2\n", "text[PUT|a|1\r2]put")]
    [InlineData("SET a '1\r2'\n", "text[SET|a|1\r2]set")]
    [InlineData("GET a\n\rGET b\r\r\n", "text[GET|a]get text[GET|b]get")]
    public void A_CR_in_a_value_or_at_either_end_of_a_line_is_no_error(string input, string expected) =>
        ShouldParse(input, expected);

    [Theory]
    [InlineData("\u00ef\u00bb\u00bfPUT a b c\n", "text[PUT|a|b c]put")]
    [InlineData("\u00ff\u00feP\0I\0N\0G\0\n\0", Utf16)]
    [InlineData("\u00fe\u00ff\0P\0I\0N\0G\0\n", Utf16)]
    [InlineData("P\0I\0N\0G\0", Utf16)]
    public void A_UTF8_byte_order_mark_is_skipped_and_UTF16_is_named(string input, string expected) =>
        ShouldParse(input, expected);

    [Theory]
    [InlineData(
        "\n", "; hint: the command contains a no-break space (U+00A0); only plain spaces separate arguments)")]
    [InlineData("\r\n", ")")]
    public void A_no_break_space_after_a_quote_is_named_in_text_only(string end, string hint) =>
        ShouldParse("SET \"a\"\u00c2\u00a0b" + end, Unbalanced + hint);

    private static void ShouldParse(string input, string expected)
    {
        for (var cut = 0; cut <= input.Length; cut++)
        {
            var (parser, batch) = (new RequestParser(Limits, TestCommands.All), new CommandBatch(Limits));
            List<string> requests = [];
            foreach (var piece in (string[])[input[..cut], input[cut..]])
            {
                parser.Parse(ParsedRequests.Bytes(piece), batch);
                ParsedRequests.Describe(batch, requests);
                batch.Reset();
            }
            parser.Finish(batch);
            ParsedRequests.Describe(batch, requests);
            string.Join(' ', requests).ShouldBe(expected, $"cut at {cut}");
        }
    }
}
