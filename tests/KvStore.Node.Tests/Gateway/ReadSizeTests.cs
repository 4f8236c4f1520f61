using KvStore.Node.Gateway;

namespace KvStore.Node.Tests.Gateway;

public sealed class ReadSizeTests
{
    private readonly ReadSize _size = new();

    [Fact]
    public void A_pipeline_of_short_requests_is_read_a_block_at_a_time()
    {
        _size.Observe(bytes: 16_000, requests: 200);
        _size.Take().ShouldBe(ReadSize.BlockBytes);
    }

    [Fact]
    public void It_grows_with_a_long_request_up_to_its_bound_and_falls_with_a_short_one()
    {
        _size.Observe(bytes: 16_000, requests: 0);
        _size.Take().ShouldBe(32_000);
        _size.Observe(bytes: 32_000, requests: 1);
        _size.Take().ShouldBe(96_000);
        _size.Observe(bytes: 8_000_000, requests: 0);
        _size.Take().ShouldBe(ReadSize.MaxBytes);
        _size.Observe(bytes: 10, requests: 1);
        _size.Observe(bytes: 10, requests: 1);
        _size.Take().ShouldBe(ReadSize.BlockBytes);
    }

    [Fact]
    public void Reads_ahead_of_a_command_that_waits_get_no_large_arrays()
    {
        _size.Observe(bytes: 100_000, requests: 1);
        _size.Take().ShouldBe(200_000);
        _size.Take().ShouldBe(ReadSize.BlockBytes);
    }
}
