using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Bloom;

public sealed class BloomStorageTests : BloomSpec
{
    private const string HeaderName = "\u00ff\u0080\u0001k\u0001";

    [Theory]
    [InlineData(5)]
    [InlineData(3_000)]
    public void A_filter_is_restored_copied_and_moved_and_expires_whole(int items)
    {
        Positives("BF.MADD", 0, items);
        Store.Resp("RESTORE", "restored", "100", Dump()).ShouldBe("+OK\r\n");
        Ask("COPY restored copy; RENAME copy k; MOVE k 1; SELECT 1").ShouldBe(":1 +OK :1 +OK");
        Positives("BF.MADD", items, items);

        Positives("BF.MEXISTS", 0, 2 * items).ShouldBe(2 * items);
        Store.Replica.Advance(TestStore.StartMs + 101);
        Ask("EXISTS k; BF.ADD k new; PTTL k").ShouldBe(":0 :1 :-1");
        Positives("BF.MEXISTS", 0, 2 * items).ShouldBe(0);
    }

    [Fact]
    public void Eviction_removes_whole_filters()
    {
        var (empty, items) = (Store.Replica.Data.MemoryBytes, string.Join(' ', Enumerable.Range(0, 300)));
        var keys = Enumerable.Range(0, 20).Select(static i => $"k{i}").ToList();
        keys.ForEach(key => Ask($"BF.INSERT {key} CAPACITY 100000 ITEMS {items}"));

        Store.Replica.Administration.ChangeMemoryLimit(
            (empty + Store.Replica.Data.MemoryBytes) / 2, EvictionPolicy.AllKeysLru);
        for (var slice = 0; slice < 1_000 && !Store.Replica.Data.Writes.MakeRoom(); slice++)
            Store.Replica.Tick();
        Ask("SET other v").ShouldBe("+OK");

        keys.Select(key => Ask($"EXISTS {key}; BF.MEXISTS {key} {items}").AsSpan().Count(":1")).Distinct()
            .ShouldBe([301, 0], ignoreOrder: true);
    }

    [Theory]
    [InlineData(1, 1, 16_000)]
    [InlineData(1, 1_000, 17)]
    [InlineData(1_000, 1, 5_500)]
    public void A_transaction_is_charged_for_the_largest_blocks_and_the_header(int keyBytes, int items, int commands)
    {
        var add = $"BF.MADD {new string('k', keyBytes)} {string.Join(' ', Enumerable.Range(0, items))}";
        Ask("MULTI");

        Enumerable.Range(0, commands).Select(_ => Ask(add)).First(static reply => reply != "+QUEUED")
            .ShouldStartWith("-ERR transaction of");
    }

    [Fact]
    public void A_damaged_dump_is_refused_or_gives_a_working_filter()
    {
        Ask("BF.INSERT k CAPACITY 1 ITEMS a");
        var sound = Encoding.Latin1.GetBytes(Dump())[1..^DumpPayload.FooterBytes];
        foreach (var (at, value) in from at in Enumerable.Range(0, 70) from v in "\0\u007f\u00ff" select (at, (byte)v))
        {
            var output = DumpPayload.Begin(7);
            output.Write<byte>([.. sound[..at], value, .. sound[(at + 1)..]]);
            Store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(output)), "REPLACE");
            Ask("BF.MADD k b c d; BF.INFO k; DEL k").ShouldEndWith(":1");
        }
        Store.ServerInfo.Failures.ShouldBeEmpty();
    }

    [Fact]
    public void A_malformed_entry_of_a_backup_is_refused() =>
        Ask($"KVDATA IMPORT {HeaderName} x 0").ShouldEndWith("malformed");

    private string Dump() => Store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2];
}
