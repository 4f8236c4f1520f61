namespace KvStore.Commands.Tests.Json;

/// <summary>Replies are RESP with a space for each line end. Commands are separated by semicolons.</summary>
public sealed class JsonCommandTests : IDisposable
{
    private const string Document = """{"n":1,"s":"ab","t":true,"a":[1,2,3],"o":{"n":1.5,"a":[]}}""";

    private readonly TestStore _store = new();

    public JsonCommandTests() => Run($"JSON.SET k $ {Document};SET text v");

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("JSON.GET k n;JSON.GET k $..n;JSON.GET none", "$1 1 $7 [1,1.5] $-1")]
    [InlineData("JSON.GET k n .t n;JSON.GET k n $.x", """$17 {"n":1,".t":true} $18 {"n":[1],"$.x":[]}""")]
    [InlineData("JSON.GET k INDENT > NEWLINE / SPACE _ o", """$23 {/>"n":_1.5,/>"a":_[]/}""")]
    [InlineData("JSON.MGET k text none $.n;JSON.MGET k x", "*3 $3 [1] $-1 $-1 *1 $-1")]
    [InlineData("TYPE k;JSON.TYPE k $..n;JSON.TYPE k x", "+ReJSON-RL *2 $7 integer $6 number $-1")]
    [InlineData("JSON.STRLEN k $['s','n'];JSON.ARRLEN k a;JSON.OBJLEN k", "*2 :2 $-1 :3 :5")]
    [InlineData("JSON.OBJKEYS k o;JSON.RESP k o", "*2 $1 n $1 a *5 +{ $1 n $3 1.5 $1 a *1 +[")]
    [InlineData("JSON.ARRINDEX k $..a 3;JSON.ARRINDEX k a 3 0 -1;JSON.DEBUG MEMORY k a", "*2 :2 :-1 :-1 :7")]
    [InlineData("JSON.SET k n 2 NX;JSON.SET k x 2 XX;JSON.SET k x.y 2;JSON.SET k x 2 NX", "$-1 $-1 $-1 +OK")]
    [InlineData("JSON.MSET j $ {} j a 1 k n 2;JSON.GET j $;JSON.GET k n", """+OK $9 [{"a":1}] $1 2""")]
    [InlineData("""JSON.MERGE k o {"n":null,"a":{"b":1,"c":null}};JSON.GET k o""", """+OK $13 {"a":{"b":1}}""")]
    [InlineData("JSON.DEL k $.a[0,0,2];JSON.GET k a;JSON.FORGET k $..*;EXISTS k", ":2 $3 [2] :5 :0")]
    [InlineData("JSON.CLEAR k $.*;JSON.GET k", """:3 $39 {"n":0,"s":"ab","t":true,"a":[],"o":{}}""")]
    [InlineData("JSON.NUMINCRBY k $..n 1;JSON.NUMMULTBY k o.n 2;JSON.NUMPOWBY k n 3", "$7 [2,2.5] $3 5.0 $1 8")]
    [InlineData("JSON.TOGGLE k t;JSON.TOGGLE k $.t;JSON.STRAPPEND k s \"\\n\"", "$5 false *1 :1 :3")]
    [InlineData("JSON.ARRAPPEND k $..a 4;JSON.ARRINSERT k a -1 0;JSON.GET k a", "*2 :4 :1 :5 $11 [1,2,3,0,4]")]
    [InlineData("JSON.ARRPOP k $..a;JSON.ARRPOP k a -9;JSON.GET k a", "*2 $1 3 $-1 $1 1 $3 [2]")]
    [InlineData("JSON.ARRTRIM k $..a 1 9;JSON.GET k a;JSON.ARRTRIM k a 2 2", "*2 :2 :0 $5 [2,3] :0")]
    [InlineData("JSON.ARRINSERT k ..a 0 7;JSON.ARRPOP k ..a", ":1 $1 7")]
    [InlineData("JSON.NUMINCRBY k n 9223372036854775808", "$19 9223372036854775809")]
    [InlineData("JSON.SET k a [0.1] FPHA fp16 XX FORMAT JSON;JSON.GET k a FORMAT EXPAND", "+OK $5 [0.1]")]
    public void Commands_reply_as_in_RedisJSON(string commands, string replies) => Run(commands).ShouldBe(replies);

    [Fact]
    public void Types_and_numbers_are_arrays_in_RESP3()
    {
        Run("HELLO 3");
        Run("JSON.TYPE k $.a;JSON.NUMINCRBY k ..n 1").ShouldBe("*1 *1 $5 array *2 :2 ,2.5");
    }

    [Theory]
    [InlineData("JSON.GET k FORMAT EXPAND o $['s','t'] x", "*3 *1 %2 $1 n ,1.5 $1 a *0 *2 $2 ab #t *0")]
    [InlineData("JSON.GET k FORMAT EXPAND1 NEWLINE / $['n','s','a']", "*1 *3 :1 $4 \"ab\" $11 [/1,/2,/3/]")]
    [InlineData("JSON.GET k FORMAT STRING $.n;JSON.GET k FORMAT STRINGS", "$3 [1] -ERR wrong reply format")]
    [InlineData("JSON.ARRPOP k FORMAT EXPAND $..a 0;JSON.ARRPOP k FORMAT STRINGS a", "*2 :1 _ $1 3")]
    [InlineData("JSON.ARRPOP k FORMAT EXPAND a", "-ERR Legacy paths are supported only with FORMAT STRINGS")]
    public void FORMAT_expands_values_into_the_types_of_RESP3(string commands, string replies)
    {
        Run("HELLO 3");
        Run(commands).ShouldBe(replies);
    }

    [Theory]
    [InlineData("JSON.GET k FORMAT EXPAND $", "ERR FORMAT argument is not supported on RESP2")]
    [InlineData("JSON.ARRPOP k FORMAT EXPAND $.a", "ERR FORMAT argument is not supported on RESP2")]
    [InlineData("JSON.SET k $ 1 FPHA FP8", "ERR invalid FPHA type")]
    [InlineData("JSON.SET k $ 1 FPHA", "ERR wrong number")]
    [InlineData("JSON.SET k $ 1 NX XX", "ERR syntax")]
    [InlineData("JSON.MERGE k $ 1 FORMAT BSON", "ERR wrong format")]
    [InlineData("JSON.SET text $ 1", "WRONGTYPE")]
    [InlineData("APPEND k x", "WRONGTYPE")]
    [InlineData("JSON.GET k x", "ERR Path does not exist")]
    [InlineData("JSON.SET k $ [1,]", "ERR invalid JSON at line 1 column 4")]
    [InlineData("JSON.SET k $ ", "ERR invalid JSON")]
    [InlineData("JSON.SET k $ {}x", "ERR invalid JSON")]
    [InlineData("JSON.SET k $ 1e999", "ERR invalid JSON")]
    [InlineData("JSON.SET k $ \"\\ud800\"", "ERR invalid JSON")]
    [InlineData("JSON.SET k $ \"\u00ff\"", "ERR invalid JSON")]
    [InlineData("JSON.SET k $..x 1", "ERR wrong static path")]
    [InlineData("JSON.SET k a[3] 1", "ERR array index out of range")]
    [InlineData("JSON.MSET k n 2 none x 1", "ERR new objects must be created at the root")]
    [InlineData("JSON.MSET k n 2 text $ 1", "WRONGTYPE")]
    [InlineData("JSON.ARRINSERT k $..a 1 0", "ERR index out of bounds")]
    [InlineData("JSON.NUMINCRBY k n 9223372036854775807", "ERR numeric overflow")]
    [InlineData("JSON.NUMMULTBY k $..n 1.7e308", "ERR result is not a number")]
    [InlineData("JSON.TOGGLE k n", "ERR Path does not exist or not a bool")]
    public void A_command_that_fails_changes_nothing(string command, string error)
    {
        Run(command).ShouldStartWith("-" + error);
        Run("JSON.GET k").ShouldEndWith(Document);
    }

    [Theory]
    [InlineData("[1.0,1E2,-0,1e15,1e16,1e-5,1e-6]", "[1.0,100.0,-0.0,1000000000000000.0,1e16,0.00001,1e-6]")]
    [InlineData("[18446744073709551615,-12345678901234568.0]", "[18446744073709551615,-1.2345678901234568e16]")]
    [InlineData("[{\"a\":1,\t\"b\":2,\"\\u0061\":3}]", """[{"a":3,"b":2}]""")]
    [InlineData("\"\\/\\u000a\\u001F\\ud83d\\ude00\"", "\"/\\n\\u001f\u00f0\u009f\u0098\u0080\"")]
    public void Text_is_stored_in_one_form(string given, string stored) =>
        Run($"JSON.SET k $ {given};JSON.GET k").ShouldBe($"+OK ${stored.Length} {stored}");

    [Fact]
    public void No_edit_makes_a_document_too_deep_to_read()
    {
        var deepest = new string('[', 128) + new string(']', 128);
        Run($"JSON.SET j $ {deepest}").ShouldBe("+OK");
        foreach (var command in (string[])[$"SET j $ [{deepest}]", $"SET k o.n {deepest}", "ARRAPPEND j $..* []"])
            Run("JSON." + command).ShouldBe("-ERR recursion limit exceeded");
    }

    [Fact]
    public void A_document_that_grows_too_long_rolls_its_transaction_back()
    {
        var half = new string('x', _store.Limits.MaxValueBytes / 2);
        Run($"MULTI;JSON.DEL k a;JSON.SET k $..n \"{half}\";EXEC").ShouldContain("kv.limits.value");
        Run("JSON.GET k").ShouldEndWith(Document);
    }

    [Fact]
    public void Documents_that_MSET_builds_and_replaces_count_as_work()
    {
        var round = $" k $ [{string.Join(',', new int[1_000])}] k $.* \"{new string('x', 1_000)}\"";
        Run("JSON.MSET" + string.Concat(Enumerable.Repeat(round, 150))).ShouldContain("steps");
        Run("JSON.GET k").ShouldEndWith(Document);
    }

    [Fact]
    public void Only_changes_have_events_and_they_are_named_after_the_command()
    {
        var subscriber = TestStore.Connect(4);
        _store.Notify("Kd");
        _store.SendAs(subscriber, "SUBSCRIBE __keyspace@0__:k\r\n");

        Run("JSON.TOGGLE k t;JSON.ARRPOP k o.a;JSON.MSET k n 2;JSON.FORGET k n;JSON.DEL k");

        ((TestPushes)subscriber.Pushes!).Take().Split("\r\n").Where(static line => line.StartsWith('j'))
            .ShouldBe(["json.toggle", "json.mset", "json.del", "json.del"]);
    }

    private string Run(string commands) =>
        string.Concat(commands.Split(';').Select(c => _store.Resp(c.Split(' ')))).ReplaceLineEndings(" ").TrimEnd();
}
