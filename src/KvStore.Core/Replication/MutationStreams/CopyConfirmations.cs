namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// A peer's side of <see cref="CopyWait"/>. It answers at the end of the round in which it has the mutations, after
/// their log write. Under <c>kv.log.fsync = always</c>, it answers after their sync.
/// </summary>
internal sealed class CopyConfirmations(ReplicaContext context, Peers peers, Origins origins)
{
    // For each peer that waits, the numbers of its oldest and its newest open request.
    private readonly List<(IncarnationId Origin, long Oldest, long Newest)> _open = [];

    public bool NeedsFlush
    {
        get
        {
            foreach (var (origin, oldest, _) in _open)
            {
                if (CopiedOf(origin) >= oldest)
                    return true;
            }
            return false;
        }
    }

    public void Receive(CopyRequest request)
    {
        if (!context.Stage.IsServing || peers.Find(request.Replica) is null)
            return;
        for (var i = 0; i < _open.Count; i++)
        {
            if (_open[i].Origin != request.Replica)
                continue;
            _open[i] = _open[i] with { Newest = Math.Max(_open[i].Newest, request.Number) };
            return;
        }
        _open.Add((request.Replica, request.Number, request.Number));
    }

    /// <summary>Sends the answers that are due. The received mutations must be in the outbox.</summary>
    public void Flush()
    {
        for (var i = _open.Count - 1; i >= 0; i--)
        {
            var (origin, oldest, newest) = _open[i];
            var copied = CopiedOf(origin);
            if (copied < oldest)
                continue;
            if (copied >= newest)
                _open.RemoveAt(i);
            else
                _open[i] = (origin, newest, newest);
            if (context.Stage.IsServing)
                context.Outbox.SendAfterWrite(origin, new CopyConfirmation(Self, origin, copied));
        }
    }

    /// <summary>A request follows its mutations, so one that is still open shows that some were lost.</summary>
    public void Tick()
    {
        _open.RemoveAll(request => !context.Stage.IsServing || peers.Find(request.Origin) is null);
        foreach (var (origin, _, newest) in _open)
            origins.Of(origin).Announce(newest);
    }

    private IncarnationId Self => context.Identity.Incarnation;

    // After a power cut of all nodes, the peers may go on without the origin, so its own sync is not enough.
    private long CopiedOf(IncarnationId origin)
    {
        var applied = origins.AppliedOf(origin);
        var durability = context.Durability;
        return durability.SyncsAlways ? Math.Min(applied, durability.Synced[origin].Number) : applied;
    }
}
