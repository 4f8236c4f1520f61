using System.Text;
using KvStore.Node.Observation;

namespace KvStore.Node.Tests.Gateway;

public sealed class MemoryBudgetTests : NodeSpec
{
    [Fact]
    public async Task A_client_that_does_not_read_stops_no_other_and_frees_its_memory_when_it_leaves()
    {
        await using var fixture = await StartNodeAsync("kv.limits.buffers = 1m");
        await fixture.TalkAsync("SETRANGE big 15999999 v\n");
        using var first = await fixture.ConnectAsync();
        first.ReceiveBufferSize = 64 * 1024;
        await first.GetStream().WriteAsync(Encoding.ASCII.GetBytes("GET big\r\nGET big\r\n"));
        await NodeFixture.ReadAsync(first, 1);

        (await fixture.TalkAsync("GETRANGE big 0 2999999\r\n")).Length.ShouldBe(3_000_012);
        await AwaitInfoAsync(fixture, "clients_waiting_for_memory:0");
        (await fixture.TalkAsync("INFO\r\n")).ShouldNotContain("buffers_used_bytes:0");

        first.Client.Close(timeout: 0);
        await AwaitInfoAsync(fixture, "buffers_used_bytes:0");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_sends_its_whole_pipeline_before_it_reads_gets_all_replies()
    {
        await using var fixture = await StartNodeAsync();
        var key = new string('k', 50);
        await fixture.TalkAsync($"SET {key} {key}\n");

        var replies = await fixture.TalkAsync(string.Concat(Enumerable.Repeat($"GET {key}\n", 600_000)));

        replies.Length.ShouldBe(600_000 * (key.Length + 1));
    }

    [Fact]
    public async Task An_incomplete_request_counts_until_its_client_leaves()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await fixture.ConnectAsync();
        var request = "*2\r\n$4\r\nECHO\r\n$900000\r\n" + new string('v', 400_000);

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));

        await AwaitAssertAsync(() => fixture.Node.Endpoints.Status!.Clients.BufferBytes.ShouldBeGreaterThan(300_000));
        client.Client.Close(timeout: 0);
        await AwaitInfoAsync(fixture, "buffers_used_bytes:0");
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(80, 10)]
    public void Large_requests_keep_a_32nd_of_the_RAM_unless_a_budget_is_set(long bufferBytes, long shareBytes) =>
        MachineMemory.RequestShare(inputBytes: 8000, bufferBytes, machineBytes: 3200).ShouldBe(shareBytes);

    private Task AwaitInfoAsync(NodeFixture fixture, string field) =>
        AwaitAssertAsync(async () => (await fixture.TalkAsync("INFO\r\n")).ShouldContain(field));
}
