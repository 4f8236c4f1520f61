namespace KvStore.Engine.Transport;

/// <summary>
/// Bounds what Akka.Remote buffers for a peer that has not answered yet. Its writer keeps every message from the start
/// of an association until the peer's reply, and drops them when the association fails. So an attempt is failed once
/// the store has sent more than the limit since it began.
/// </summary>
internal sealed class AssociationBacklog(long maxBytes)
{
    /// <summary>The objects in which Akka holds a message.</summary>
    private const int EnvelopeBytes = 256;

    private readonly Lock _gate = new();
    private readonly List<Attempt> _attempts = [];

    // Read without the lock on the store's turn, where there is usually no attempt.
    private volatile bool _hasAttempts;

    /// <summary>Starts to count for an association. Any thread.</summary>
    public Attempt Begin()
    {
        var attempt = new Attempt(this);
        lock (_gate)
        {
            _attempts.Add(attempt);
            _hasAttempts = true;
        }
        return attempt;
    }

    /// <summary>Counts a message of the store against every attempt.</summary>
    public void CountSent(int sizeBytes)
    {
        if (!_hasAttempts)
            return;
        lock (_gate)
        {
            foreach (var attempt in _attempts)
                attempt.Count(EnvelopeBytes + sizeBytes, maxBytes);
        }
    }

    private void End(Attempt attempt)
    {
        lock (_gate)
        {
            _attempts.Remove(attempt);
            _hasAttempts = _attempts.Count > 0;
        }
    }

    /// <summary>An association that the peer has not answered yet.</summary>
    internal sealed class Attempt(AssociationBacklog backlog) : IDisposable
    {
        private readonly CancellationTokenSource _overflow = new();
        private long _bytes;

        /// <summary>Cancelled when too much is waiting.</summary>
        public CancellationToken Token => _overflow.Token;

        /// <summary>Goes on counting until the peer answers, and closes the association on overflow.</summary>
        public async Task EndWithAsync(PeerAssociation association)
        {
            await Task.WhenAny(
                ControlLoop.WaitAsync(association.Answered, Token), ControlLoop.WaitAsync(association.Ended, Token));
            // An orderly close would wait for the silent peer, while Akka goes on buffering.
            if (!association.Answered.IsCompleted)
                association.Abort();
            Dispose();
        }

        public void Dispose() => backlog.End(this);

        internal void Count(int sizeBytes, long maxBytes)
        {
            // The callbacks only post to the control loop.
            if ((_bytes += sizeBytes) > maxBytes)
                _overflow.Cancel();
        }
    }
}
