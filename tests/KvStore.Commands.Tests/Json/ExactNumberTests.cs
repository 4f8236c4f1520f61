using System.Text;
using KvStore.Core.Storage.Documents;

namespace KvStore.Commands.Tests.Json;

/// <summary>A number that KvStore.Client has marked keeps its digits, and is a number.</summary>
public sealed class ExactNumberTests : IDisposable
{
    private const string Third = "33.333333333333333333333333333";
    private const string Digits = "1234567890123456789012345678901234567890";
    private const string Marked = $"\"{Third}\\u0045-0\"";
    private const string StoredName = "\u00ff\u0070\u0001k$";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(Marked, Third)]
    [InlineData("\"-18446744073709551617\\u0045-0\"", "-18446744073709551617")]
    [InlineData(Third, "33.333333333333336")]
    [InlineData(Third + "E-0", "33.333333333333336")]
    [InlineData($"\"{Third}E-0\"", $"\"{Third}E-0\"")]
    [InlineData($"{{{Marked}:1}}", $"{{\"{Third}E-0\":1}}")]
    [InlineData("\"1.5\\u0045-0\"", "\"1.5E-0\"")]
    [InlineData($"\"0{Third}\\u0045-0\"", $"\"0{Third}E-0\"")]
    [InlineData($"\" {Third}\\u0045-0\"", $"\" {Third}E-0\"")]
    [InlineData($"\"{Third},1\\u0045-0\"", $"\"{Third},1E-0\"")]
    [InlineData($"\"{Third}e400\\u0045-0\"", $"\"{Third}e400E-0\"")]
    [InlineData($"\"{Third}{Digits}{Digits}\\u0045-0\"", $"\"{Third}{Digits}{Digits}E-0\"")]
    public void Only_a_marked_number_keeps_its_digits(string sent, string stored)
    {
        _store.Resp("JSON.SET", "k", "$", sent);
        _store.Resp("JSON.GET", "k").ShouldEndWith($"\n{stored}\r\n");
        _store.Resp("JSON.MERGE", "k", "$", $"[{sent}]");
        _store.Resp("JSON.GET", "k").ShouldEndWith($"\n[{stored}]\r\n");
    }

    [Theory]
    [InlineData("JSON.TYPE k $[1]")]
    [InlineData("JSON.TYPE k $[?(@>10)]")]
    [InlineData($"JSON.TYPE k $[?(@=={Third})]")]
    [InlineData("JSON.NUMINCRBY k $[1] 1")]
    [InlineData("JSON.NUMMULTBY k [1] 3")]
    [InlineData($"JSON.ARRINDEX k $ {Third}")]
    [InlineData($"JSON.ARRINDEX k $ [{Third}]")]
    [InlineData("JSON.RESP k")]
    [InlineData("JSON.STRLEN k $[1]")]
    [InlineData("JSON.CLEAR k $[1]")]
    public void A_command_answers_as_for_the_rounded_number(string command)
    {
        _store.Resp("JSON.SET", "k", "$", $"[1,{Third},[{Third}]]");
        var expected = _store.Resp(command.Split(' '));
        _store.Resp("JSON.SET", "k", "$", $"[1,{Marked},[{Marked}]]");

        _store.Resp(command.Split(' ')).ShouldBe(expected);
    }

    [Fact]
    public void Writes_dumps_and_backups_store_the_digits_as_a_number()
    {
        _store.Resp("JSON.SET", "k", "$", Marked);
        var dump = _store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2];
        using var target = new TestStore();
        target.Serve();
        target.ServerInfo.Data.Target = target.Replica;

        target.Resp("JSON.SET", "written", "$", Marked);
        target.Resp("RESTORE", "restored", "0", dump);
        target.Resp("KVDATA", "IMPORT", StoredName, Third, "0");

        target.Resp("JSON.GET", "written").ShouldEndWith($"\n{Third}\r\n");
        target.Resp("JSON.GET", "restored").ShouldEndWith($"\n{Third}\r\n");
        target.Resp("JSON.GET", "k").ShouldEndWith($"{Third}\r\n");
    }

    [Fact]
    public void No_number_of_another_client_is_taken_for_an_exact_one()
    {
        var random = new Random(1);
        var doubles = Enumerable.Range(-1074, 2098).Select(static power => Math.ScaleB(1, power))
            .Concat(Enumerable.Range(0, 5000).Select(_ => Math.ScaleB(random.NextDouble(), random.Next(-90, 90))));
        var numbers = string.Join(',', doubles.Select(static number => FormattableString.Invariant($"{-number:G17}")));
        _store.Resp("JSON.SET", "k", "$", $"[{numbers},{ulong.MaxValue},{long.MinValue},\"\\\"{Third}\"]")
            .ShouldBe("+OK\r\n");

        ExactNumber.IsIn(Encoding.ASCII.GetBytes(_store.Resp("JSON.GET", "k"))).ShouldBeFalse();
    }
}
