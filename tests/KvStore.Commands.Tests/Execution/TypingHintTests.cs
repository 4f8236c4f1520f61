using System.Text;

namespace KvStore.Commands.Tests.Execution;

public sealed class TypingHintTests
{
    private const string Quote = "quote a value that has spaces (SET key \"two words\"), or use PUT key two words";
    private const string Space = "the command contains a no-break space (U+00A0); only plain spaces separate arguments";

    private readonly TestStore _store = new();

    [Theory]
    [InlineData("SET a hello world", "ERR syntax error; hint: " + Quote)]
    [InlineData("set a Route 66", "ERR syntax error; hint: " + Quote)]
    [InlineData("SET a b EX", "ERR syntax error")]
    [InlineData("SET a\u00A0b", "ERR wrong number of arguments for 'set' command; hint: " + Space)]
    [InlineData("INCRBY a 5\u00A0", "ERR value is not an integer or out of range; hint: " + Space)]
    [InlineData("GET\u00A0a", "ERR unknown command 'GET\u00A0a', with args beginning with; hint: " + Space)]
    [InlineData(
        "ECHO “a b”",
        "ERR wrong number of arguments for 'echo' command; hint: curly quotes do not quote an argument; "
            + "use straight ones (\")")]
    [InlineData("ECHO 'ERR syntax error\u00A0'", "\"ERR syntax error\u00A0\"")]
    [InlineData("ECHO “a\u00A0b”", "“a\u00A0b”")]
    public void A_text_error_says_what_was_mistyped(string line, string reply) =>
        Send($"{line}\nPING\n").ShouldBe($"{reply}\nPONG\n");

    [Theory]
    [InlineData("SET a hello world\r\n")]
    [InlineData("*4\r\n$3\r\nSET\r\n$1\r\na\r\n$5\r\nhello\r\n$5\r\nworld\r\n")]
    public void A_RESP_error_keeps_the_words_of_Redis(string request) =>
        Send(request).ShouldBe("-ERR syntax error\r\n");

    [Fact]
    public void HELP_is_a_short_list_that_names_the_groups()
    {
        var help = Send("HELP\n");
        help.ShouldContain("\n  GET key\n  PUT key value\n");
        help.ShouldContain("\n  string bitmap hash ");
        help.Split('\n').Length.ShouldBeLessThan(24);
    }

    [Theory]
    [InlineData("HELP SET", "SET key value [")]
    [InlineData("help delete", "DEL key [key ...]\n    Delete")]
    [InlineData("HELP client kill", "CLIENT KILL ")]
    [InlineData("HELP transactions", "MULTI\n")]
    [InlineData("HELP nonsense", "ERR unknown command or group; HELP lists the groups\n")]
    [InlineData("HELP a b c", "ERR wrong number of arguments for 'help' command\n")]
    public void HELP_on_a_topic_gives_its_syntax(string line, string beginning) =>
        Send(line + "\n").ShouldStartWith(beginning, Case.Sensitive);

    private string Send(string input) => Encoding.UTF8.GetString(
        Encoding.Latin1.GetBytes(_store.Send(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(input)))));
}
