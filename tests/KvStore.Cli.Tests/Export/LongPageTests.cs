using KvStore.Cli.Tests.Import;

namespace KvStore.Cli.Tests.Export;

public sealed class LongPageTests
{
    [Theory]
    [InlineData("kv.limits.reply (65536 bytes)")]
    [InlineData("the free memory of the node (67108864 bytes needed); read fewer values at once")]
    public async Task A_page_that_the_node_finds_too_long_is_read_with_fewer_members(string limit)
    {
        using var server = new StoreServer();
        server.Call("HSET", "hash", "field", "its-value");
        server.Intercept = words => words is ["HSCAN", .., not "8"] ? $"-ERR reply exceeds {limit}\r\n" : null;

        (await server.RunAsync("export", "-")).ShouldBe(0, server.Kv.Error);

        server.Kv.Output.ShouldContain("its-value");
    }
}
