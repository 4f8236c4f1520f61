using System.Text;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Lists;

/// <summary>Lists on one node: positions that run out, limits, and the payloads of other servers.</summary>
public sealed class ListStorageTests
{
    private const string BadFormat = "-ERR Bad data format\r\n";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Bisecting_inserts_keep_the_order_the_expiry_and_the_bound_on_positions(int period)
    {
        using var store = new TestStore();
        List<string> expected = ["first", "a", "b", "last"];
        store.Send("RPUSH l first a b last\nEXPIRE l 100\n");
        var last = Positions(store)[^1];
        var index = 1;
        for (var i = 0; i < 600; i++)
        {
            var isAfter = i / period % 2 == 0;
            store.Resp("LINSERT", "l", isAfter ? "AFTER" : "BEFORE", expected[index], $"{i}");
            index += isAfter ? 1 : 0;
            expected.Insert(index, $"{i}");
        }

        Elements(store).ShouldBe(expected);
        Positions(store).Max(static position => position.Length).ShouldBeLessThanOrEqualTo(ListPosition.MaxBytes);
        Positions(store)[^1].ShouldBe(last, "only neighbours are renamed");
        store.Send("TTL l\n").ShouldBe("100\n");
    }

    [Theory]
    [InlineData("LPUSH l x", "x a b c")]
    [InlineData("RPUSH l x", "a b c x")]
    [InlineData("LINSERT l AFTER a x", "a x b c")]
    [InlineData("RPOPLPUSH l l", "c a b")]
    public void Imported_positions_that_leave_no_room_are_replaced(string command, string expected)
    {
        using var store = new TestStore();
        byte[] highest = [.. Enumerable.Repeat<byte>(0xFF, 30)];
        var lists = store.Parts.Views.Databases[0].Collections(KeyType.List);
        using var elements = lists.NewBatch();
        elements.Add([0], "a"u8);
        elements.Add([0, 0], "b"u8);
        elements.Add(highest, "c"u8);
        lists.Replace("l"u8, elements, TestStore.StartMs + 100_000);

        store.Send(command + "\n");

        Elements(store).ShouldBe(expected.Split(' '));
        store.Send("TTL l\n").ShouldBe("100\n");
    }

    [Theory]
    [InlineData("RPUSH l b")]
    [InlineData("LPUSHX l")]
    [InlineData("LSET l 0")]
    [InlineData("LINSERT l AFTER a")]
    public void An_element_leaves_room_for_its_position(string command)
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        store.Send("RPUSH l a\n");

        store.Send($"{command} 12345\n").ShouldBe(
            "ERR element of 5 bytes and its position of up to 96 bytes exceed kv.limits.value (100 bytes)\n");
        Elements(store).ShouldBe(["a"]);
        store.Send($"{command} 1234\n").ShouldNotStartWith("ERR");
    }

    [Theory]
    [InlineData("LPOP l 50")]
    [InlineData("BLMPOP 0 1 l RIGHT COUNT 50")]
    public void A_pop_whose_reply_is_too_long_takes_nothing(string command)
    {
        using var store = new TestStore(new RequestLimits { MaxReplyBytes = 20_000 });
        store.Resp(["RPUSH", "l", .. Enumerable.Repeat(new string('x', 1_000), 50)]);

        store.Send(command + "\n").ShouldStartWith("ERR reply exceeds");
        store.Send("LLEN l\n").ShouldBe("50\n");
    }

    [Fact]
    public void Pushes_pops_and_moves_allocate_nothing()
    {
        const int rounds = 100;
        using var store = new TestStore();
        store.Send("RPUSH l kept\nRPUSH m kept\n");
        var requests = Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat("LPUSH l a b c\nRPOP l\nBLPOP l 0\nRPOPLPUSH l m\nLPOP m 1\n", rounds)));
        var parser = new RequestParser(store.Limits, StoreCommands.Table);
        var batch = new CommandBatch(store.Limits);
        var least = long.MaxValue;
        // Tables and buffers grow now and then, so not every run allocates nothing.
        for (var run = 0; run < 20; run++)
        {
            parser.Parse(requests, batch).ShouldBe(requests.Length);
            var before = GC.GetAllocatedBytesForCurrentThread();
            store.Dispatcher.Run(batch, store.Session);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            batch.Output.Clear();
            batch.Reset();
            store.Replica.Flush();
        }
        least.ShouldBe(0);
    }

    [Theory]
    [InlineData("Redis 8.8.0", "120102c3183a0b3a0000000400816102ded402200501a878e01e000129ff0e008b932ecba1585f82")]
    [InlineData(
        "Valkey 9.1.0, with a plain node",
        "1203020d0d0000000200816102ded402ff020a0a0000000100816102ff01c30928017878e01b000178785000bd1a66ecb8182722")]
    [InlineData(
        "a ziplist that Redis 7.0.15 accepts",
        "0a3f3f00000014000000040000016103c0d4fe0401610328787878787878787878787878787878787878787878787878787878787878"
        + "78787878787878787878ff09009e23bd6012a8bf12")]
    [InlineData(
        "two ziplists that Redis 7.0.15 accepts",
        "0e0212120000000d000000020000016103c0d4feff38380000000d000000020000016103287878787878787878787878787878787878"
        + "7878787878787878787878787878787878787878787878ff090053ac5f8932aed95c")]
    public void A_list_is_restored_from_every_encoding(string source, string payload)
    {
        using var store = new TestStore();
        Restore(store, payload).ShouldBe("+OK\r\n", source);
        Elements(store).ShouldBe(["a", "-300", "a", new string('x', 40)]);

        using var small = new TestStore(new RequestLimits { MaxValueBytes = ListPosition.MaxBytes + 39 });
        Restore(small, payload).ShouldStartWith("-ERR string exceeds");
    }

    [Theory]
    [InlineData("12010301610900a7b3144d863d9fad", "an unknown kind of node")]
    [InlineData("010009008b0a7400389120e7", "no elements")]
    [InlineData("0102016109000725e8f345688a8c", "fewer elements than announced")]
    [InlineData("12010201610900b96eb2d60dd89b98", "a damaged listpack")]
    public void A_malformed_list_is_not_restored(string payload, string fault)
    {
        using var store = new TestStore();
        Restore(store, payload).ShouldBe(BadFormat, fault);
        store.Send("EXISTS l\n").ShouldBe("0\n");
    }

    internal static string[] Elements(TestStore store, string key = "l") =>
        store.Send($"LRANGE {key} 0 -1\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static string Restore(TestStore store, string payload) =>
        store.Resp("RESTORE", "l", "0", Encoding.Latin1.GetString(Convert.FromHexString(payload)));

    private static List<byte[]> Positions(TestStore store)
    {
        var positions = new List<byte[]>();
        foreach (var member in store.Parts.Views.Databases[0].Collections(KeyType.List).Members("l"u8))
            positions.Add(member.Name.ToArray());
        return positions;
    }
}
