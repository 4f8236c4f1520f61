using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.HyperLogLogs;

public sealed class HyperLogLogTests
{
    private const string StaleSparseHeader = "HYLL\u0001\0\0\0\0\0\0\0\0\0\0\u0080";

    // The counts of Redis 7.0.15 for the elements 0 to n - 1.
    [Theory]
    [InlineData(1000, 1001, "sparse")]
    [InlineData(100_000, 99565, "dense")]
    public void Counts_are_those_of_Redis(int elements, int count, string encoding)
    {
        using var store = new TestStore();
        foreach (var chunk in Enumerable.Range(0, elements).Chunk(500))
            store.Resp(["PFADD", "h", .. chunk.Select(static i => $"{i}")]);
        store.Send("PFCOUNT h\nPFDEBUG ENCODING h\n").ShouldBe($"{count}\n{encoding}\n");
    }

    [Fact]
    public void The_self_test_passes_and_leaves_no_key()
    {
        using var store = new TestStore();
        store.Send("PFSELFTEST\nDBSIZE\n").ShouldBe("OK\n0\n");
    }

    [Fact]
    public void Elements_that_are_added_one_by_one_give_the_registers_of_one_command()
    {
        using var store = new TestStore();
        for (var first = 0; first < 4_000; first += 100)
        {
            string[] elements = [.. Enumerable.Range(first, 100).Select(static i => $"{TestSeed.Value}.{i}")];
            store.Resp(["PFADD", "together", .. elements]);
            Array.ForEach(elements, element => store.Resp("PFADD", "single", element));
            store.Resp("PFDEBUG", "GETREG", "single").ShouldBe(store.Resp("PFDEBUG", "GETREG", "together"));
        }
        store.Resp("GET", "single").ShouldBe(store.Resp("GET", "together"));
    }

    [Fact]
    public void A_sparse_value_has_the_bytes_that_Redis_writes()
    {
        using var store = new TestStore();
        store.Resp("PFADD", "h", "a", "b", "c");
        store.Resp("GET", "h").ShouldBe($"$27\r\n{StaleSparseHeader}`\u00f3\u0080P\u00b1\u0084K\u00fb\u0080BZ\r\n");
    }

    [Fact]
    public void Counting_and_adding_a_known_element_write_nothing()
    {
        using var store = new TestStore();
        store.Send("PFADD sparse a b\nPFADD dense a b\nPFDEBUG TODENSE dense\n");
        var before = store.Replica.Status.LastNumber;
        store.Send("PFCOUNT sparse\nPFCOUNT dense\nPFADD sparse a\nPFADD dense b\n").ShouldBe("2\n2\n0\n0\n");
        store.Replica.Status.LastNumber.ShouldBe(before);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u007f\u00fe")] // One register too few.
    [InlineData("\u007f\u00ff\u0080")] // One too many.
    [InlineData("\u007f\u00fe\u0083")] // A run that passes the end.
    [InlineData("\u007f\u00fe\u0040")] // Half a run.
    public void Corrupt_runs_are_an_error(string runs)
    {
        using var store = new TestStore();
        store.Resp("SET", "h", StaleSparseHeader + runs);
        foreach (var command in (string[])["PFCOUNT h", "PFADD h a", "PFMERGE other h"])
            store.Resp(command.Split(' ')).ShouldBe("-INVALIDOBJ Corrupted HLL object detected\r\n");
        store.Send("DBSIZE\n").ShouldBe("1\n");
    }

    [Theory]
    [InlineData('\u0000')]
    [InlineData('\u00cf')]
    [InlineData('\u00ff')]
    public void Any_dense_registers_can_be_counted_and_merged(char filling)
    {
        using var store = new TestStore();
        var value = StaleSparseHeader.Replace('\u0001', '\0') + new string(filling, 12_288);
        store.Resp("SET", "h", value);
        store.Resp("PFCOUNT", "h").ShouldMatch(@"^:\d+\r\n$");
        store.Resp("PFMERGE", "copy", "h").ShouldBe("+OK\r\n");
        store.Resp("GET", "copy").ShouldBe($"$12304\r\n{value}\r\n");
    }

    [Fact]
    public void A_sketch_does_not_grow_beyond_the_limit_on_values()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        store.Resp(["PFADD", "h", .. Enumerable.Range(0, 100).Select(static i => $"{i}")])
            .ShouldBe("-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n");
        store.Send("EXISTS h\n").ShouldBe("0\n");
    }
}
