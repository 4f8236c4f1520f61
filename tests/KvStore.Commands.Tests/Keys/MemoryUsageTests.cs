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
