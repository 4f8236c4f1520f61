using System.IO.Pipelines;
using System.Text;
using KvStore.Hosting.Web.Access;
using KvStore.Node.Clients;
using KvStore.Node.Gateway;
using KvStore.Node.Observation;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Tests.Gateway;

public sealed class HttpBodyTests
{
    private readonly ClientRegistry _clients = new() { Memory = new(1 << 20) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_body_waits_until_the_one_before_has_ended_or_stalled(bool stalls)
    {
        var (first, second) = (Open(), Open());
        await first.CoverAsync(1 << 20, CancellationToken.None);
        second.CoverAsync(1000, CancellationToken.None).IsCompleted.ShouldBeTrue();
        var waiting = second.CoverAsync(1 << 20, CancellationToken.None);
        first.CoverAsync(2 << 20, CancellationToken.None).IsCompleted.ShouldBeTrue();
        waiting.IsCompleted.ShouldBeFalse();

        _clients.Sessions.Single().SlowedBy.ShouldBe("memory");
        if (stalls)
            _clients.Memory.Tick(MemoryBudget.PatienceSeconds * 1000);
        else
            first.Dispose();

        await waiting.WaitAsync(NodeFixture.Patience);
        first.Dispose();
        second.Dispose();
        (_clients.Memory.UsedBytes, _clients.Sessions.Count).ShouldBe((0, 0));
    }

    [Fact]
    public async Task The_whole_queue_proceeds_once_the_shortage_has_ended()
    {
        using IBufferClaim first = Open(), second = Open(), third = Open();
        await first.CoverAsync(1 << 20, CancellationToken.None);
        var waiting = Task.WhenAll(
            second.CoverAsync(70_000, CancellationToken.None), third.CoverAsync(70_000, CancellationToken.None));
        waiting.IsCompleted.ShouldBeFalse();

        first.Dispose();

        await waiting.WaitAsync(NodeFixture.Patience);
    }

    [Fact]
    public async Task A_write_waits_before_it_is_sent_and_never_for_its_reply()
    {
        using IBufferClaim other = Open(), own = Open();
        var (requests, replies) = (new Pipe(), new Pipe(new(pauseWriterThreshold: 0)));
        await using var store = new StoreConnection(
            new Connection(replies.Reader, requests.Writer), TimeProvider.System, 1 << 20, CancellationToken.None);
        store.Claim = own;
        var sent = store.AskAsync("LPOP", "a");
        requests.Reader.AdvanceTo((await requests.Reader.ReadAsync()).Buffer.End);
        await other.CoverAsync(1 << 20, CancellationToken.None);

        await replies.Writer.WriteAsync(Encoding.UTF8.GetBytes($"$99999\r\n{new string('v', 99_999)}\r\n$-1\r\n"));

        (await sent.WaitAsync(NodeFixture.Patience)).Bytes.Length.ShouldBe(99_999);
        var held = store.AskAsync("LPOP", "a");
        requests.Reader.TryRead(out _).ShouldBeFalse();
        other.Dispose();
        await held.WaitAsync(NodeFixture.Patience);
    }

    private HttpBody Open() => new(_clients, TimeProvider.System);

    private sealed record Connection(PipeReader Input, PipeWriter Output) : ILocalConnection
    {
        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
