using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Expiry;

/// <summary>Commands on keys that were renewed, after their first deadline.</summary>
public sealed class RenewedKeyTests : IDisposable
{
    private readonly TestStore _store = new();

    public RenewedKeyTests()
    {
        _store.Send("SET s 1 PX 1000\nHSET h f 1\nPEXPIRE h 1000\nPEXPIRE s 9000\nPEXPIRE h 9000\n");
        _store.Replica.Advance(TestStore.StartMs + 2_000);
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("INCR s", "s", 7000)]
    [InlineData("APPEND s x", "s", 7000)]
    [InlineData("SET s 2 KEEPTTL", "s", 7000)]
    [InlineData("SET s 2", "s", -1)]
    [InlineData("GETEX s PERSIST", "s", -1)]
    [InlineData("RENAME s t", "t", 7000)]
    [InlineData("COPY h t", "t", 7000)]
    [InlineData("HINCRBY h g 1", "h", 7000)]
    [InlineData("HDEL h f\nHSET h g 1", "h", -1)]
    [InlineData("DEL h\nHSET h g 1", "h", -1)]
    [InlineData("HSET t f 1\nRENAME t h", "h", -1)]
    [InlineData("HDEL h f\nHSET t f 1 g 2\nPEXPIRE t 50\nRENAME t h", "h", 50)]
    public void A_command_keeps_or_drops_the_deadline_as_in_Redis(string commands, string key, int leftMs)
    {
        _store.Send(commands + "\n");
        _store.Send($"PTTL {key}\n").ShouldBe($"{leftMs}\n");
    }

    [Fact]
    public void An_expiry_entry_is_no_key_and_no_field()
    {
        _store.Send("DBSIZE\nHLEN h\n").ShouldBe("2\n1\n");
        _store.Send("INFO keyspace\n").ShouldContain("keys=2,expires=2");
        _store.Send("PERSIST h\nINFO keyspace\n").ShouldContain("keys=2,expires=1");
    }

    [Fact]
    public void A_hash_that_is_created_again_does_not_count_as_expiring()
    {
        _store.Replica.Advance(TestStore.StartMs + 10_000);
        _store.Send("GET s\nHSET h g 1\nINFO keyspace\n").ShouldContain("keys=1,expires=0");
    }

    [Fact]
    public void An_expiry_entry_is_shown_as_the_expiry_of_its_key() =>
        Protocol.Text.EntryText.Of(new StorageKey(3, "k"u8).Expiry.ToArray()).ShouldBe("expiry of k in database 3");

    [Theory]
    [InlineData("s")]
    [InlineData("h")]
    public void A_renewal_breaks_a_watch(string key) =>
        _store.Send($"WATCH {key}\nPERSIST {key}\nMULTI\nPING\nEXEC\n").ShouldNotContain("PONG");

    [Fact]
    public void An_expiry_entry_cannot_be_imported()
    {
        var name = Encoding.Latin1.GetString(new StorageKey(0, "s"u8).Expiry.ToArray());
        _store.Resp("KVDATA", "IMPORT", name, "", "1").ShouldBe("-ERR an expiry entry cannot be imported\r\n");
    }
}
