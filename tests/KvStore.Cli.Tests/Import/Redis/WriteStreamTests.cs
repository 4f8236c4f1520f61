using System.Text;
using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class WriteStreamTests
{
    private readonly List<string> _warnings = [];
    private readonly WriteStream _stream;

    public WriteStreamTests() =>
        _stream = new(new(FollowPhase.Following, "id", Offset: 100, Database: 2), 16, _warnings.Add);

    [Fact]
    public void A_batch_never_ends_inside_a_transaction()
    {
        var before = Encode("PING", "incr a-longer-name");
        var transaction = Encode("MULTI", "SELECT 3", "INCR b", "EXEC");
        _stream.Append([.. before, .. transaction[..^1]]);

        var first = _stream.Take()!;
        (Text(first), first.Next.Offset, first.Next.Database).ShouldBe(("INCR a-longer-name", 100 + before.Length, 2));
        _stream.Take().ShouldBeNull();

        _stream.Append("\n"u8);
        var second = _stream.Take()!;
        Text(second).ShouldBe("SELECT 3, INCR b");
        second.Next.ShouldBe(first.Next with { Offset = first.Next.Offset + transaction.Length, Database = 3 });
    }

    [Fact]
    public void A_deadline_that_has_passed_does_not_delete_the_key_before_its_renewal()
    {
        using var target = new StoreServer();
        _stream.Append(Encode("SET session 1 PXAT 5", "INCR session", "PEXPIREAT session 9", "PERSIST session"));

        foreach (var command in _stream.Take()!.Commands)
            target.Call([.. command.Select(static word => word.ToString())]);

        target.Call("GET", "session").ToString().ShouldBe("2");
    }

    [Theory]
    [InlineData("SET PXAT PXAT IFEQ PX pxat 1", "SET PXAT PXAT IFEQ PX pxat 35184372088833")]
    [InlineData("HSETEX h FIELDS 1 PXAT 1 PXAT 1", "HSETEX h FIELDS 1 PXAT 1 PXAT 35184372088833")]
    [InlineData("MSETEX 1 PXAT 1 PXAT 1", "MSETEX 1 PXAT 1 PXAT 35184372088833")]
    [InlineData("MSETEX 1 k v exat 1", "MSETEX 1 k v PXAT 35184372089832")]
    [InlineData("PEXPIREAT k 9223372036854775807", "PEXPIREAT k 9223372036854775807")]
    [InlineData("XADD s MAXLEN = 5 LIMIT 9 1-1 a b", "XADD s MAXLEN = 5 1-1 a b")]
    [InlineData("XADD s 1-1 LIMIT 9", "XADD s 1-1 LIMIT 9")]
    [InlineData("XADD s IDMPAUTO p MAXLEN = 2 LIMIT 9 1-1 IDMP b", "XADD s MAXLEN = 2 1-1 IDMP b")]
    [InlineData("HPEXPIREAT h 253402300799000 FIELDS 1 a", "HPEXPIREAT h 70368744177663 FIELDS 1 a")]
    [InlineData("HSETEX h PXAT 253402300799000 FIELDS 1 a b", "HSETEX h PXAT 70368744177663 FIELDS 1 a b")]
    public void Options_are_rewritten_and_data_is_not(string sent, string applied)
    {
        _stream.Append(Encode(sent));

        Text(_stream.Take()!).ShouldBe(applied);
    }

    [Theory]
    [InlineData("SET k v EX 5")]
    [InlineData("EXPIRE k 5")]
    [InlineData("RESTORE k 5 payload")]
    [InlineData("PEXPIREAT k")]
    [InlineData("PEXPIREAT k 35184372088833")]
    [InlineData("SELECT 16")]
    public void A_write_that_cannot_be_repeated_exactly_stops_the_stream(string sent)
    {
        _stream.Append(Encode(sent));

        Should.Throw<FailedException>(() => _stream.Take());
    }

    [Fact]
    public void An_idempotent_producer_adds_its_entry_once_with_one_warning()
    {
        _stream.Append(Encode("XADD s IDMP p i 1-1 a b", "XADD s MAXLEN ~ 5 IDMP p i * a b", "XCFGSET s"));

        Text(_stream.Take()!).ShouldBe("XADD s 1-1 a b");
        _warnings.ShouldHaveSingleItem().ShouldContain("IDMP");
    }

    [Fact]
    public void The_checkpoint_keeps_the_types_of_inexact_writes()
    {
        _stream.Append(Encode("json.del k $.x", "SORT a STORE b", "SET k v"));

        Checkpoint.Parse($"{_stream.Take()!.Next}").Inexact.ShouldBe(InexactTypes.Documents | InexactTypes.Lists);
    }

    [Theory]
    [InlineData("SET k # XX PXAT 4102444800001")]
    [InlineData("SET k # IFEQ PXAT KEEPTTL")]
    [InlineData("SETNX new #")]
    [InlineData("MSET k # empty  k short other #")]
    [InlineData("MSETEX 2 new # other v NX PXAT 4102444800001")]
    [InlineData("APPEND k #")]
    [InlineData("SETRANGE k 2 #")]
    public void A_long_write_has_the_same_effect_in_parts(string command)
    {
        using StoreServer whole = new(), split = new();
        var words = command.Replace("#", string.Concat(Enumerable.Range(0, 50)), StringComparison.Ordinal).Split(' ');
        foreach (var server in (StoreServer[])[whole, split])
            server.Call("SET", "k", "PXAT", "PXAT", "4102444800000");

        whole.Call(words);
        foreach (var part in LongWrites.Split([.. words.Select(static word => (KvValue)word)], new(64, 64, 1024)))
        {
            part.Max(static word => word.Length).ShouldBeLessThan(64);
            split.Call([.. part.Select(static word => word.ToString())]);
        }

        split.Contents().ShouldBe(whole.Contents());
    }

    private static string Text(WriteBatch batch) =>
        string.Join(", ", batch.Commands.Select(static words => string.Join(' ', words.Select(static w => $"{w}"))));

    private static byte[] Encode(params string[] commands) => Encoding.ASCII.GetBytes(string.Concat(commands
        .Select(static command => command.Split(' '))
        .SelectMany(static all => all.Select(static w => $"${w.Length}\r\n{w}\r\n").Prepend($"*{all.Length}\r\n"))));
}
