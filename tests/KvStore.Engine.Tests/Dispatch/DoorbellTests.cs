using KvStore.Loop;

namespace KvStore.Engine.Tests.Dispatch;

public sealed class DoorbellTests
{
    [Fact]
    public async Task No_ring_is_lost_whether_it_comes_before_or_during_the_wait()
    {
        const int Turns = 2_000;
        using Doorbell first = new(), second = new();
        var turn = 0;
        Task PlayAsync(int from, Doorbell own, Doorbell other) => Task.Run(() =>
        {
            for (var next = from; next < Turns; next += 2)
            {
                while (Volatile.Read(ref turn) != next)
                    own.Wait();
                Interlocked.Increment(ref turn);
                other.Ring();
            }
        });

        await Task.WhenAll(PlayAsync(0, first, second), PlayAsync(1, second, first))
            .WaitAsync(TimeSpan.FromSeconds(30));

        turn.ShouldBe(Turns);
    }
}
