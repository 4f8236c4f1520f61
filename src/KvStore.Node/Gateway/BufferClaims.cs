using System.Threading.Channels;
using KvStore.Commands.Execution;
using KvStore.Node.Observation;

namespace KvStore.Node.Gateway;

/// <summary>
/// Counts the bodies of HTTP requests and responses as input. While that is short, they proceed one at a time. They
/// cannot queue with the large requests, since each needs such a turn for its own command. Any thread.
/// </summary>
internal sealed class BufferClaims(MemoryBudget budget, TimeProvider time)
{
    /// <summary>A slow client goes on after this, but no longer holds up the next.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(5);

    /// <summary>A body is buffered, converted, and copied to a pipe.</summary>
    private const int Copies = 3;

    // Full during a turn. Its writers wait in order.
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);

    public IBufferClaim Open() => new Claim(budget, time, _turn);

    private sealed class Claim(MemoryBudget budget, TimeProvider time, Channel<bool> turn) : IBufferClaim
    {
        private long _bytes;
        private ITimer? _turnTimer;
        private bool _hasTurn;

        public Task CoverAsync(long sizeBytes, CancellationToken cancellation)
        {
            var before = _bytes;
            Count(sizeBytes);
            return _bytes > before ? AwaitTurnAsync(cancellation) : Task.CompletedTask;
        }

        public void Count(long sizeBytes)
        {
            var more = (Copies * (sizeBytes - ReadAhead.LightBytes)) - _bytes;
            if (more <= 0)
                return;
            _bytes += more;
            budget.AddInput(more);
        }

        public async Task AwaitTurnAsync(CancellationToken cancellation)
        {
            if (_turnTimer is null && budget.IsInputShort)
            {
                await turn.Writer.WriteAsync(item: true, cancellation);
                _hasTurn = true;
                _turnTimer = time.CreateTimer(_ => EndTurn(), state: null, LongestTurn, Timeout.InfiniteTimeSpan);
            }
            // After the shortage each passes the turn on, which empties the queue.
            if (!budget.IsInputShort)
                Leave();
        }

        public void Dispose()
        {
            budget.AddInput(-Interlocked.Exchange(ref _bytes, 0));
            Leave();
        }

        private void Leave()
        {
            _turnTimer?.Dispose();
            _turnTimer = null;
            EndTurn();
        }

        private void EndTurn()
        {
            if (Interlocked.Exchange(ref _hasTurn, value: false))
                turn.Reader.TryRead(out _);
        }
    }
}
