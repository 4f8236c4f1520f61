using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Waits;

/// <summary>
/// The batches that wait, and the one queue of those that can go on. It has at most one batch for each connection.
/// Its owner calls <see cref="RunNext"/> after every input until that returns false. Used on the store's turn.
/// </summary>
public sealed class ReadyQueue
{
    private readonly Dictionary<ClientSession, Action> _parked = [];
    private readonly Queue<Action> _ready = new();
    private readonly Queue<Wait> _slices = new();
    private readonly List<Credit> _credits = [];
    private readonly HashSet<Condition> _conditions = [];
    private long _ticks;

    /// <summary>The events that wake suspended commands. The owner raises <see cref="Signals.Replica"/>.</summary>
    public Signals Signals { get; } = new();

    /// <summary>True if a batch was woken, or a credit has room for one.</summary>
    public bool HasWork => _ready.Count > 0 || (_credits.Count > 0 && _credits.Exists(static c => c.MayGrant));

    /// <summary>True while a batch waits for <see cref="GrantSlice"/>.</summary>
    public bool NeedsSlice => _slices.Count > 0;

    /// <summary>The connections whose batches wait.</summary>
    public IEnumerable<ClientSession> Parked => _parked.Keys;

    /// <summary>Queues a batch that can run now.</summary>
    public void Add(Action run) => _ready.Enqueue(run);

    /// <summary>Keeps a suspended batch until its connection's wait, or else its continuation, is over.</summary>
    public void Park(ClientSession session, Action resume)
    {
        ArgumentNullException.ThrowIfNull(session);
        _parked.Add(session, resume);
        if (session.Wait is not { } wait)
            FollowContinuation(session);
        else if (wait.IsOver)
            Wake(session);
        else
            Subscribe(session, wait);
    }

    /// <summary>Wakes a parked batch if its continuation has been ended early, or its connection is closing.</summary>
    public void WakeIfEnded(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (session.Wait is not null)
            return;
        // Its owner wakes a command that other nodes or the queues of keys know of.
        if (session.Continuation is not { } continuation || continuation.NextChange(Signals) is null)
            return;
        if (session.Closing || continuation.IsOver)
            Wake(session);
    }

    /// <summary>Has a connection's batch looked at again, if it is parked. It may still have to wait.</summary>
    public void Wake(ClientSession session)
    {
        if (_parked.Remove(session, out var resume))
            _ready.Enqueue(resume);
    }

    /// <summary>Gives every batch to its owner once more, which must fail it, because the store ends.</summary>
    public void Close()
    {
        _parked.Keys.ToList().ForEach(Wake);
        foreach (var run in _ready.ToList())
            run();
        _ready.Clear();
    }

    /// <summary>Wakes the batch that has waited longest for a slice of the store's time.</summary>
    public void GrantSlice()
    {
        Wait? next;
        while (_slices.TryDequeue(out next) && next.IsOver)
            continue;
        next?.End();
    }

    /// <summary>Runs one batch; false if none can go on.</summary>
    public bool RunNext()
    {
        // A credit grants one claim at a time, because only a run shows how many bytes it takes.
        if (_ready.Count == 0 && _credits.Count > 0)
            _credits.RemoveAll(static credit => !credit.TryGrant() && credit.Waiting == 0);
        if (_ready.Count == 0 && _conditions.Count > 0)
            _conditions.RemoveWhere(static condition => condition.Test());
        if (!_ready.TryDequeue(out var run))
            return false;
        run();
        return true;
    }

    /// <summary>Raises the signals, and has the reports show the waits that have lasted a whole tick.</summary>
    public void Tick()
    {
        foreach (var session in _parked.Keys)
            session.Wait?.IsSlow |= session.Wait.FirstTick < _ticks;
        _ticks++;
        Signals.OnTick();
    }

    private void Subscribe(ClientSession session, Wait wait)
    {
        if (wait is Claim claim)
        {
            claim.Credit.Join(claim);
            if (!_credits.Contains(claim.Credit))
                _credits.Add(claim.Credit);
        }
        if (session.WokenBy == wait)
            return;
        session.WokenBy = wait;
        wait.FirstTick ??= _ticks;
        wait.Then(() => Wake(session));
        if (wait is Condition condition)
            _conditions.Add(condition);
        else if (wait is SliceWait)
            _slices.Enqueue(wait);
    }

    private void FollowContinuation(ClientSession session)
    {
        if (session.Continuation is not { IsOver: false } continuation)
        {
            Wake(session);
            return;
        }
        if (continuation.NextChange(Signals) is not { } change || session.WokenBy == change)
            return;
        session.WokenBy = change;
        change.Then(() => OnChange(session, change));
    }

    private void OnChange(ClientSession session, Wait change)
    {
        var stillWaits = session.WokenBy == change && session.Wait is null && _parked.ContainsKey(session);
        if (!stillWaits)
            return;
        if (session.Closing)
            Wake(session);
        else
            FollowContinuation(session);
    }
}
