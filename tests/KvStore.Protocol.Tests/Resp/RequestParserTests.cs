using KvStore.Protocol.Resp;

namespace KvStore.Protocol.Tests.Resp;

public sealed class RequestParserTests
{
    private static readonly RequestLimits Small = new()
    {
        MaxKeyBytes = 8,
        MaxValueBytes = 12,
        MaxRequestBytes = 90,
        MaxArguments = 6,
        MaxLineBytes = 40,
    };

    public static TheoryData<string, string> Scripts() => new()
    {
        { "*1\r\n$4\r\nPING\r\n", "resp[PING]ping" },
        { "*3\r\n$3\r\nset\r\n$1\r\na\r\n$3\r\n1\r\n\r\n", "resp[set|a|1\r\n]set" },
        { "*2\r\n$3\r\nGET\r\n$0\r\n\r\n*1\r\n$0\r\n\r\n", "resp[GET|]get resp[]" },
        { "*0\r\n*-1\r\n*-77\r\n\r\n  \r\n\nPING\n", "resp[PING]ping" },
        { "GET a\r\nGET b\n*2\r\n$3\r\nGET\r\n$1\r\nc\r\nget d\n", "resp[GET|a]get text[GET|b]get resp[GET|c]get resp[get|d]get" },
        { "SET k \"a b\\n\\x41\" 'x\\'y'\nGET k\n", "text[SET|k|a b\nA|x'y]set text[GET|k]get" },
        { "PUT key  the rest \r\nDELETE key\nEXIT\n", "resp[PUT|key| the rest ]put text[DELETE|key]del text[EXIT]quit" },
        { "SET a \"b\nGET a\n", "error(ERR Protocol error: unbalanced quotes in request) text[GET|a]get" },
        { "nonsense\r\n*1\r\n$8\r\nNONSENSE\r\n", "resp[nonsense] resp[NONSENSE]" },
        // A line is answered as its sender expects it: in text only where it is clear that this is no program.
        { "a\r\nb\r\nc\nd\r\ne\n*1\r\n$1\r\nf\r\ng\nh\r\n",
            "resp[a] resp[b] text[c] text[d] text[e] resp[f] resp[g] resp[h]" },
        // A browser: nothing behind is read.
        { "POST / HTTP/1.1\r\nPING\r\n*1\r\n$4\r\nPING\r\n", "" },
        { "GET /\r\nhost: localhost\r\nPING\r\n", "resp[GET|/]get" },
        { "POSTPONE\nHostile\nGET Host:\n", "text[POSTPONE] text[Hostile] text[GET|Host:]get" },
        // Beyond a limit, with something behind that must still be understood.
        { "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$13\r\n1234567890123\r\nPING\n",
            "error(ERR value of 13 bytes exceeds kv.limits.value (12 bytes)) resp[PING]ping" },
        { "*2\r\n$3\r\nGET\r\n$9\r\n123456789\r\n", "resp[GET|123456789]get" },
        { "*2\r\n$3\r\nDEL\r\n$9\r\n123456789\r\nPING\n", "error(ERR key of 9 bytes exceeds kv.limits.key (8 bytes)) resp[PING]ping" },
        { "*3\r\n$3\r\nSET\r\n$8\r\n12345678\r\n$12\r\n123456789012\r\n", "resp[SET|12345678|123456789012]set" },
        { "*5\r\n$4\r\nMSET\r\n$1\r\na\r\n$12\r\n123456789012\r\n$9\r\n123456789\r\n$1\r\nb\r\nPING\n",
            "error(ERR key of 9 bytes exceeds kv.limits.key (8 bytes)) resp[PING]ping" },
        { "*2\r\n$4\r\nECHO\r\n$9\r\n123456789\r\n", "resp[ECHO|123456789]echo" },
        { "*7\r\n$4\r\nMGET\r\n$1\r\na\r\n$1\r\na\r\n$1\r\na\r\n$1\r\na\r\n$1\r\na\r\n$1\r\na\r\nPING\n",
            "error(ERR request of 7 arguments exceeds the limit of 6 arguments) resp[PING]ping" },
        { "*6\r\n$12\r\n123456789012\r\n$12\r\n123456789012\r\n$12\r\n123456789012\r\n$12\r\n123456789012\r\n$12\r\n123456789012\r\n$1\r\na\r\nPING\n",
            "error(ERR request of at least 99 bytes exceeds kv.limits.request (90 bytes)) resp[PING]ping" },
        { "ECHO 56789012345678901234567890123456789012\nPING\n", "error(ERR line exceeds kv.limits.line (40 bytes)) text[PING]ping" },
        { "DEL 123456789\nECHO 1234567890123\nPING\n",
            "error(ERR key of 9 bytes exceeds kv.limits.key (8 bytes)) error(ERR value of 13 bytes exceeds kv.limits.value (12 bytes)) text[PING]ping" },
        // As Redis words them; nothing behind is read.
        { "\0PING\n", "error(ERR Protocol error: a request begins with a control byte)" },
        { "\u0016\u0003\u0001", "error(ERR Protocol error: a request begins with a control byte)" },
        { "*1\r\nx4\r\nPING\r\n", "error(ERR Protocol error: expected '$', got 'x')" },
        { "PING\n*1\r\n:4\r\nPING\r\n", "text[PING]ping error(ERR Protocol error: expected '$', got ':')" },
        { "*1\r\n\r\n", "error(ERR Protocol error: expected '$', got ' ')" },
        { "*x\r\nPING\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*\r\nPING\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*01\r\n$4\r\nPING\r\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*+1\r\n$4\r\nPING\r\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*2147483648\r\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*99999999999999999999\r\n", "error(ERR Protocol error: invalid multibulk length)" },
        { "*" + new string('1', 100), "error(ERR Protocol error: too big mbulk count string)" },
        { "*1\r\n$-1\r\n", "error(ERR Protocol error: invalid bulk length)" },
        { "*1\r\n$\r\n", "error(ERR Protocol error: invalid bulk length)" },
        { "*1\r\n$04\r\nPING\r\n", "error(ERR Protocol error: invalid bulk length)" },
        { "*1\r\n$4 \r\nPING\r\n", "error(ERR Protocol error: invalid bulk length)" },
        { "*1\r\n$536870913\r\n", "error(ERR Protocol error: invalid bulk length)" },
        { "*1\r\n$" + new string('1', 100), "error(ERR Protocol error: too big bulk count string)" },
        { "*1\r\n$4\r\nPINGxxPING\r\n", "error(ERR Protocol error: expected CRLF after bulk string)" },
        { "*1\r\n$4\r\nPING\rxPING\r\n", "error(ERR Protocol error: expected CRLF after bulk string)" },
        // Not complete: nothing yet.
        { "*2\r\n$3\r\nGET\r\n$5\r\nab", "" },
        { "GET a", "" },
        // Beyond a limit: refused at the header, without a body.
        { "*536870912\r\n", "error(ERR request of 536870912 arguments exceeds the limit of 6 arguments)" },
        { "*2\r\n$4\r\nECHO\r\n$13\r\n", "error(ERR value of 13 bytes exceeds kv.limits.value (12 bytes))" },
        { "*3\r\n$3\r\nSET\r\n$9\r\n", "error(ERR key of 9 bytes exceeds kv.limits.key (8 bytes))" },
    };

    [Theory]
    [MemberData(nameof(Scripts))]
    public void A_script_gives_the_same_requests_whole_in_pieces_and_byte_by_byte(string script, string expected)
    {
        var bytes = ParsedRequests.Bytes(script);
        Joined(ParsedRequests.Of(Small, bytes)).ShouldBe(expected);
        Joined(ParsedRequests.Of(Small, bytes.Select(static b => new[] { b }))).ShouldBe(expected);
        Joined(ParsedRequests.OfSequence(Small, bytes.Select(static b => new[] { b }))).ShouldBe(expected);
        for (var i = 0; i <= bytes.Length; i++)
        {
            Joined(ParsedRequests.Of(Small, bytes[..i], bytes[i..])).ShouldBe(expected);
            for (var j = i; j <= bytes.Length; j++)
                Joined(ParsedRequests.OfSequence(Small, [bytes[..i], bytes[i..j], bytes[j..]])).ShouldBe(expected);
        }
    }

    [Theory]
    [InlineData("PING 56789012345678901234567890123456789012\r\n", false)]
    [InlineData("PING 56789012345678901234567890123456789012\n", true)]
    [InlineData("PING \"\r\n", false)]
    [InlineData("PING \"\n", true)]
    [InlineData("ECHO 1234567890123\r\n", false)]
    [InlineData("ECHO 1234567890123\n", true)]
    public void An_error_in_place_of_a_line_is_answered_as_the_line_would_have_been(string line, bool isText)
    {
        for (var cut = 0; cut < line.Length; cut++)
        {
            var parser = new RequestParser(Small, TestCommands.All);
            var batch = new CommandBatch(Small);
            parser.Parse(ParsedRequests.Bytes(line[..cut]), batch);
            parser.Parse(ParsedRequests.Bytes(line[cut..]), batch);
            batch.Count.ShouldBe(1);
            batch[0].Error.ShouldNotBeNull();
            batch[0].IsText.ShouldBe(isText, $"cut at {cut}");
        }
    }

    [Fact]
    public void A_request_beyond_the_memory_of_the_node_is_skipped_and_the_next_one_is_parsed()
    {
        var parser = new RequestParser(RequestLimits.Default, TestCommands.All) { RoomBytes = () => 2 << 20 };
        var batch = new CommandBatch(RequestLimits.Default);
        var argument = $"$100000\r\n{new string('v', 100_000)}\r\n";

        parser.Parse(ParsedRequests.Bytes("*31\r\n$4\r\nECHO\r\n"), batch);
        for (var i = 0; i < 30; i++)
            parser.Parse(ParsedRequests.Bytes(argument), batch);
        parser.Parse(ParsedRequests.Bytes("PING\r\n"), batch);

        batch.Count.ShouldBe(2);
        batch[0].Error.ShouldNotBeNull().Message.ShouldStartWith("OOM the request is longer than the 2097152 bytes");
        batch[1].Error.ShouldBeNull();
    }

    [Fact]
    public void After_a_line_of_HTTP_the_parser_says_so_and_takes_nothing()
    {
        var parser = new RequestParser(RequestLimits.Default, TestCommands.All);
        var batch = new CommandBatch(RequestLimits.Default);
        var bytes = ParsedRequests.Bytes("OPTIONS / HTTP/1.1\r\nHost: 127.0.0.1:6100\r\nSET a 1\r\n");
        parser.Parse(bytes, batch).ShouldBe(bytes.Length);
        parser.IsHttp.ShouldBeTrue();
        parser.Failed.ShouldBeTrue();
        batch.Count.ShouldBe(1);
        parser.Parse(bytes, batch).ShouldBe(bytes.Length);
        batch.Count.ShouldBe(1);
    }

    [Fact]
    public void A_batch_takes_a_bounded_number_of_requests_and_the_rest_comes_next()
    {
        var bytes = ParsedRequests.Bytes(string.Concat(Enumerable.Repeat("*1\r\n$4\r\nPING\r\n", 3000)));
        var parser = new RequestParser(RequestLimits.Default, TestCommands.All);
        var batch = new CommandBatch(RequestLimits.Default);
        var counts = new List<int>();
        for (var at = 0; at < bytes.Length;)
        {
            at += parser.Parse(bytes.AsMemory(at), batch);
            counts.Add(batch.Count);
            batch.Reset();
        }
        counts.ShouldBe([1024, 1024, 952]);
    }

    [Fact]
    public void A_request_in_one_segment_is_not_copied_and_one_in_two_is()
    {
        var parser = new RequestParser(RequestLimits.Default, TestCommands.All);
        var batch = new CommandBatch(RequestLimits.Default);
        var bytes = ParsedRequests.Bytes("*2\r\n$3\r\nGET\r\n$1\r\na\r\n*2\r\n$3\r\nGET\r\n$1");
        parser.Parse(bytes, batch).ShouldBe(bytes.Length);
        batch.Argument(0, 1).Overlaps(bytes).ShouldBeTrue();
        var rest = ParsedRequests.Bytes("\r\nb\r\n");
        parser.Parse(rest, batch).ShouldBe(rest.Length);
        batch.Count.ShouldBe(2);
        batch.Argument(0, 1).ToArray().ShouldBe("a"u8.ToArray());
        batch.Argument(1, 1).ToArray().ShouldBe("b"u8.ToArray());
        batch.Argument(1, 1).Overlaps(rest).ShouldBeFalse();
    }

    [Fact]
    public void Memory_that_is_no_array_is_understood_too()
    {
        using var memory = new NativeMemory("*2\r\n$3\r\nGET\r\n$1\r\na\r\n"u8);
        var batch = new CommandBatch(RequestLimits.Default);
        new RequestParser(RequestLimits.Default, TestCommands.All).Parse(memory.Memory, batch).ShouldBe(20);
        batch.Argument(0, 1).ToArray().ShouldBe("a"u8.ToArray());
    }

    private static string Joined(List<string> requests) => string.Join(' ', requests);
}
