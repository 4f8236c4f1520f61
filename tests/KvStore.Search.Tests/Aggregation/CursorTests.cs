using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;

namespace KvStore.Search.Tests.Aggregation;

public sealed class CursorTests : IDisposable
{
    private readonly TestStore _store = new();
    private readonly Shop _shop;

    public CursorTests() => _shop = new() { Cursors = new(_store.Time, seed: 1, _ => true, long.MaxValue) };

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_cursor_returns_each_row_once_and_is_then_freed()
    {
        var first = _shop.Run("LOAD 1 name WITHCURSOR COUNT 1");
        var id = IdOf(first);

        first.ShouldBe($"[[4 [name Pear]] {id}]");
        _shop.Cursors.Bytes.ShouldBePositive();
        Send($"READ shop {id}").ShouldBe($"[[4 [name apple]] {id}]");
        Send($"READ alias {id} COUNT 2").ShouldBe("[[4 [name Salt] [name Pecan]] 0]");
        Send($"READ shop {id}").ShouldBe($"Cursor not found, id: {id}");
        _shop.Cursors.Bytes.ShouldBe(0);
    }

    [Fact]
    public void A_cursor_belongs_to_its_user_index_and_node()
    {
        var id = IdOf(_shop.Run("WITHCURSOR COUNT 1"));
        var other = new Shop { Cursors = new(_store.Time, seed: 2, _ => true, long.MaxValue) };
        var elsewhere = IdOf(other.Run("WITHCURSOR COUNT 1"));

        Send($"READ shop {id}", user: "bob").ShouldStartWith("Cursor not found");
        Send($"DEL shop {id}", user: "bob").ShouldBe("Cursor does not exist");
        Send($"READ other {id}").ShouldStartWith("Cursor not found");
        Send($"READ shop {elsewhere}").ShouldStartWith("Cursor not found");
        Send($"DEL shop {id}").ShouldBe("OK");
        _shop.Cursors.Count.ShouldBe(0);
    }

    [Fact]
    public void A_failed_read_loses_no_rows()
    {
        var id = IdOf(_shop.Run($"APPLY '{new string('a', 5000)}' AS a WITHCURSOR COUNT 2"));

        foreach (var options in new[] { "COUNT", "COUNT x", "COUNT -1", "MAX 1" })
            Send($"READ shop {id} {options}").ShouldStartWith("ERR");
        Should.Throw<ReplyTooLongException>(() => Send($"READ shop {id}"));

        IdOf(Send($"READ shop {id} COUNT 1")).ShouldBe(id);
        IdOf(Send($"READ shop {id}")).ShouldBe(0);
    }

    [Theory]
    [InlineData("1000.0", 1000)]
    [InlineData("999999999999", CursorOptions.MaxIdleMs)]
    public void A_cursor_expires_unless_it_is_read(string asked, int idleMs)
    {
        var id = IdOf(_shop.Run($"WITHCURSOR MAXIDLE {asked} COUNT 1"));

        CountAfter(idleMs).ShouldBe(1);
        Send($"READ shop {id}");
        CountAfter(idleMs).ShouldBe(1);
        CountAfter(1).ShouldBe(0);

        int CountAfter(int ms)
        {
            _store.Time.Advance(TimeSpan.FromMilliseconds(ms));
            _shop.Cursors.Tick();
            return _shop.Cursors.Count;
        }
    }

    [Theory]
    [InlineData(200, 1)]
    [InlineData(1 << 20, Cursors.MaxCount)]
    public void At_a_limit_only_results_that_fit_one_reply_are_returned(int maxBytes, int fitting)
    {
        var shop = new Shop { Cursors = new(_store.Time, seed: 1, _ => true, maxBytes) };
        for (var i = 0; i < fitting; i++)
            IdOf(shop.Run("LIMIT 0 2 WITHCURSOR COUNT 1")).ShouldBePositive();

        shop.Run("LIMIT 0 2 WITHCURSOR COUNT 1").ShouldStartWith("ERR a node keeps at most");
        shop.Run("LIMIT 0 2 WITHCURSOR").ShouldBe("[[4 [] []] 0]");
    }

    private static int IdOf(string reply) => int.Parse(reply[reply.LastIndexOf(' ')..^1]);

    private string Send(string line, string user = "ann")
    {
        var arguments = new ArgumentList();
        foreach (var word in $"FT.CURSOR {line}".Split(' '))
            arguments.Add(Encoding.Latin1.GetBytes(word));
        _store.Session.User = new User(user, UserRules.None);
        return Shop.Show(Shop.Written(Execute, limit: 8000));

        void Execute(ReplyWriter reply)
        {
            var context = _store.Parts.Executor.ContextFor(_store.Session, reply);
            context.Point(arguments.Take(0, arguments.Count));
            if (context.Is(1, "READ"u8))
                _shop.Cursors.Read(ref context);
            else
                _shop.Cursors.Delete(ref context);
        }
    }
}
