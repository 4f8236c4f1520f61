using KvStore.Commands.Tests.Streams;

namespace KvStore.Commands.Tests.Execution;

/// <summary>Whatever a read unpacks or copies is allocated, so allocated bytes count its work.</summary>
public sealed class LargeReadTests : IDisposable
{
    private const int Members = 10_000;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("LPOS k none")]
    [InlineData("LREM k -1 none")]
    [InlineData("LINSERT k BEFORE none v")]
    public void A_search_in_a_list_unpacks_no_positions(string command)
    {
        Fill(static i => $"RPUSH k m{i}");

        BytesForEachMember(command).ShouldBeLessThan(8);
    }

    [Fact]
    public void DUMP_of_a_hash_copies_fields_only_into_the_payload()
    {
        Fill(static i => $"HSET k {i} v");

        BytesForEachMember("DUMP k").ShouldBeLessThan(130);
    }

    [Fact]
    public void DUMP_of_a_stream_unpacks_the_name_of_an_entry_once()
    {
        Fill(static i => $"XADD k {i}-1 f v");

        BytesForEachMember("DUMP k").ShouldBeLessThan(340);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(300)]
    [InlineData(1000)]
    public void DUMP_gives_each_field_its_own_deadline_if_only_some_have_one(int count)
    {
        Fill(static i => $"HSET k f{i} v", count);
        Fill(static i => $"HEXPIRE k {1000 + i} FIELDS 1 f{3 * i}", count / 3);
        string[] fields = ["FIELDS", $"{count}", .. Enumerable.Range(0, count).Select(static i => $"f{i}")];

        _store.Resp("RESTORE", "copy", "0", _store.Dump("k")).ShouldBe("+OK\r\n");

        _store.Resp(["HPEXPIRETIME", "copy", .. fields]).ShouldBe(_store.Resp(["HPEXPIRETIME", "k", .. fields]));
    }

    private void Fill(Func<int, string> command, int count = Members)
    {
        for (var i = 0; i < count; i++)
            _store.Resp(command(i).Split(' ')).ShouldNotStartWith("-");
    }

    private long BytesForEachMember(string command)
    {
        _store.Resp(command.Split(' ')).ShouldNotStartWith("-");
        var before = GC.GetAllocatedBytesForCurrentThread();
        _store.Resp(command.Split(' '));
        return (GC.GetAllocatedBytesForCurrentThread() - before) / Members;
    }
}
