using System.IO.Pipelines;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Hosting.Web.Access;
using KvStore.Node.Gateway;
using KvStore.Node.Observation;

namespace KvStore.Node.Tests.Gateway;

public sealed class BufferClaimTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_body_waits_until_the_one_before_has_ended_or_stalled(bool stalls)
    {
        var (budget, time) = (new MemoryBudget(1 << 20), new ManualTimer());
        var claims = new BufferClaims(budget, time);
        var (first, second) = (claims.Open(), claims.Open());
        await first.CoverAsync(1 << 20, CancellationToken.None);
        second.CoverAsync(1000, CancellationToken.None).IsCompleted.ShouldBeTrue();
        var waiting = second.CoverAsync(1 << 20, CancellationToken.None);
        first.CoverAsync(2 << 20, CancellationToken.None).IsCompleted.ShouldBeTrue();
        waiting.IsCompleted.ShouldBeFalse();

        (stalls ? time.Fire! : first.Dispose)();

        await waiting.WaitAsync(NodeFixture.Patience);
        first.Dispose();
        second.Dispose();
        budget.UsedBytes.ShouldBe(0);
    }

    [Fact]
    public async Task The_whole_queue_proceeds_once_the_shortage_has_ended()
    {
        var claims = new BufferClaims(new MemoryBudget(1 << 20), new ManualTimer());
        using IBufferClaim first = claims.Open(), second = claims.Open(), third = claims.Open();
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
        var claims = new BufferClaims(new MemoryBudget(1 << 20), new ManualTimer());
        using IBufferClaim other = claims.Open(), own = claims.Open();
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

    private sealed record Connection(PipeReader Input, PipeWriter Output) : ILocalConnection
    {
        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class ManualTimer : TimeProvider
    {
        public Action? Fire { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
