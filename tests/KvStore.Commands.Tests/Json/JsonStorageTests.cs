using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;

namespace KvStore.Commands.Tests.Json;

public sealed class JsonStorageTests : IDisposable
{
    private const string StoredName = "\u00ff\u0070\u0001k$";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_document_is_one_entry_that_only_backup_format_4_has()
    {
        _store.Resp("JSON.SET", "k", "$", "[ 1 ]");

        _store.Replica.Data.Live.TryGet(Encoding.Latin1.GetBytes(StoredName), out var entry).ShouldBeTrue();
        entry.Value.ToArray().ShouldBe("[1]"u8.ToArray());
        _store.Resp("KVDATA", "EXPORT", "0", "FORMAT", "4").ShouldContain(StoredName);
        _store.Resp("KVDATA", "EXPORT", "0", "FORMAT", "3").ShouldStartWith("-ERR");
    }

    [Theory]
    [InlineData(StoredName, "[1]", "ReJSON-RL")]
    [InlineData(StoredName, "[1", "none")]
    [InlineData(StoredName, " 1", "none")]
    [InlineData(StoredName + "x", "1", "none")]
    public void Only_a_valid_entry_of_a_backup_is_imported(string name, string value, string type)
    {
        _store.ServerInfo.Data.Target = _store.Replica;
        _store.Resp("KVDATA", "IMPORT", name, value, "0");
        _store.Send("TYPE k\n").ShouldBe(type + "\n");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public void Edits_COPY_RENAME_and_MOVE_keep_the_deadline(int length)
    {
        var text = $"\"{new string('x', length)}\"";
        _store.Send("JSON.SET k $ 1\nPEXPIRE k 100\nJSON.SET k $ []\nSADD copy m\nJSON.SET renamed $ 2\n");
        _store.Resp("JSON.ARRAPPEND", "k", "$", text);

        _store.Send("COPY k copy REPLACE\nRENAME copy renamed\nMOVE renamed 1\nSELECT 1\nPTTL renamed\n")
            .ShouldBe("1\nOK\n1\nOK\n100\n");
        _store.Resp("JSON.GET", "renamed").ShouldEndWith($"\n[{text}]\r\n");
        _store.Replica.Advance(TestStore.StartMs + 101);
        _store.Send("JSON.SET renamed $ 1 NX\nPTTL renamed\n").ShouldBe("OK\n-1\n");
    }

    [Theory]
    [InlineData(3, "5B20315D", "[1]")]
    [InlineData(4, "A2616183F5F638636162F93E00", """{"a":[true,null,-100],"b":1.5}""")]
    [InlineData(4, "83D84041FFD84D42FEFFD85442662E", "[[255],[-2],[0.1]]")]
    [InlineData(4, "DA0001000042CD3D", "[0.1]")]
    public void RESTORE_reads_text_and_CBOR_and_DUMP_writes_text(byte version, string saved, string text)
    {
        _store.Resp("RESTORE", "k", "0", Payload(version, Convert.FromHexString(saved))).ShouldBe("+OK\r\n");
        _store.Resp("DUMP", "k").ShouldEndWith($"\n{Payload(3, Encoding.ASCII.GetBytes(text))}\r\n");
    }

    [Theory]
    [InlineData(3, "5B")]
    [InlineData(4, "9BFFFFFFFFFFFFFFFF")]
    [InlineData(4, "A10101")]
    [InlineData(4, "F97C00")]
    [InlineData(5, "31")]
    public void RESTORE_refuses_a_malformed_document(byte version, string saved) =>
        _store.Resp("RESTORE", "k", "0", Payload(version, Convert.FromHexString(saved))).ShouldStartWith("-ERR Bad");

    [Fact]
    public void Updates_through_different_nodes_all_count()
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Follower, "JSON.SET k $ [0]", "JSON.ARRAPPEND k . 5").ShouldBe("OK 2");
        nodes.Send(nodes.Other, "JSON.NUMINCRBY k $[0] 1\n").ShouldBe("1\n\n");
        nodes.Send(nodes.Leader, "JSON.NUMINCRBY k $[0] 1\nJSON.GET k\n").ShouldBe("2\n\n[2,5]\n");
    }

    private static string Payload(byte version, byte[] saved)
    {
        var output = DumpPayload.Begin(7);
        output.Write<byte>([.. Convert.FromHexString("8145E25238DF912C"), version, 5, (byte)saved.Length, .. saved, 0]);
        return Encoding.Latin1.GetString(DumpPayload.Seal(output));
    }
}
