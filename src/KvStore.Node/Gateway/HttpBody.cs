using KvStore.Core.Flow;
using KvStore.Node.Clients;
using KvStore.Node.Observation;

namespace KvStore.Node.Gateway;

/// <summary>One HTTP request's claim on the credit for bodies.</summary>
internal sealed class HttpBody(ClientRegistry clients, TimeProvider time) : IBufferClaim
{
    /// <summary>A body is buffered, converted, and copied to a pipe.</summary>
    private const int Copies = 3;

    private readonly Claim _claim = new(clients.Memory.Bodies);

    // A slow client loses the overdraft, but goes on.
    private bool _hasHadTurn;

    public Task CoverAsync(long sizeBytes, CancellationToken cancellation)
    {
        var before = _claim.HeldBytes;
        Count(sizeBytes);
        return _claim.HeldBytes > before ? AwaitTurnAsync(cancellation) : Task.CompletedTask;
    }

    public void Count(long sizeBytes)
    {
        if (Copies * (sizeBytes - ReadAhead.LightBytes) is var bytes && bytes > _claim.HeldBytes)
            _claim.Hold(bytes);
    }

    public async Task AwaitTurnAsync(CancellationToken cancellation)
    {
        _hasHadTurn &= _claim.Credit.IsFull;
        if (_hasHadTurn || !_claim.Credit.IsFull)
            return;
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _hasHadTurn = true;
        if (_claim.Credit.TryTake(_claim.Ask(0), granted.SetResult))
            return;
        var id = clients.List(_claim, "http:0", time.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            await granted.Task.WaitAsync(cancellation);
        }
        finally
        {
            clients.Leave(id);
        }
    }

    public void Dispose() => _claim.Release();
}
