namespace KvStore.Commands.Tests.Keys;

/// <summary>MEMORY USAGE beside the memory that a key really takes.</summary>
public sealed class MemoryUsageTests : IDisposable
{
    private const int BucketBytes = 8;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("APPEND k value#")]
    [InlineData("HSET k f# v#")]
    [InlineData("HSETEX k EX 100# FIELDS 1 f# v#")]
    [InlineData("SADD k m#")]
    [InlineData("ZADD k # m#")]
    [InlineData("RPUSH k e#")]
    [InlineData("XADD k * f v#")]
    public void A_key_of_any_size_reports_what_was_allocated_for_it(string command)
    {
        foreach (var count in (int[])[10, 100, 2_000])
        {
            _store.Send("FLUSHALL\n");
            for (var i = 0; i < count; i++)
                _store.Resp(command.Replace("#", $"{i}", StringComparison.Ordinal).Split(' '));
            ShouldReportAllocated();
            _store.Send("EXPIRE k 100\n");
            ShouldReportAllocated();
        }
    }

    [Theory]
    [InlineData("XADD k MAXLEN 50 * f VALUE", "PING")]
    [InlineData("RPUSH k VALUE", "LTRIM k -50 -1")]
    [InlineData("HSET k f# VALUE", "HDEL k f%")]
    public void A_busy_collection_reports_at_least_its_values(string add, string remove)
    {
        var value = new string('v', 2_000);
        for (var i = 0; i < 2_000; i++)
        {
            foreach (var command in (string[])[add, remove])
            {
                _store.Resp(command.Replace("#", $"{i}", StringComparison.Ordinal)
                    .Replace("%", $"{i - 50}", StringComparison.Ordinal)
                    .Replace("VALUE", value, StringComparison.Ordinal).Split(' '));
            }
        }

        long.Parse(_store.Send("MEMORY USAGE k\n"), provider: null).ShouldBeInRange(100_000, 200_000);
    }

    [Fact]
    public void A_hash_of_three_fields_with_deadlines_takes_less_than_in_Redis()
    {
        const int bytesInRedis = 138;
        _store.Send("HSET key:199999 f0 v0 f1 v1 f2 v2\nHEXPIRE key:199999 3600 FIELDS 3 f0 f1 f2\n")
            .ShouldStartWith("3\n");

        (_store.Replica.Data.Memory.Used + (2 * BucketBytes)).ShouldBeLessThan(bytesInRedis);
    }

    // The arena rounds up the headers of pages and sets.
    private void ShouldReportAllocated()
    {
        var allocated = _store.Replica.Data.Memory.Used + BucketBytes;
        long.Parse(_store.Send("MEMORY USAGE k\n"), provider: null).ShouldBeInRange(allocated * 98 / 100, allocated);
    }
}
