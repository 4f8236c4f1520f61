namespace KvStore.Core.Replication.Returning;

/// <summary>What a replica that returns does with the last writes of its earlier process.</summary>
internal enum UncopiedVerdict
{
    /// <summary>The peers have them, or a client may have seen them. They merge as usual.</summary>
    Keep,

    /// <summary>A witness has not been heard yet.</summary>
    Wait,

    /// <summary>No client was told of them, and the peers have gone on without them.</summary>
    Discard,
}

/// <summary>
/// Judges the writes whose replies still waited for a copy when this replica failed. A late merge could undo what the
/// next leader has acknowledged: it could remove a job that nobody received, or complete half of a transfer. So they
/// are discarded, as Raft truncates a deposed leader's log.
/// </summary>
/// <remarks>
/// Invariant: a write is discarded only if every witness lacks it, and has run without a restart since. A witness that
/// has restarted may have lost a copy that it had confirmed.
/// </remarks>
internal sealed class UncopiedWrites(ReplicaContext context, Peers peers, MutationStream stream)
{
    // At the first question: the time, and the commits that this replica had. Later ones came from the witnesses.
    private (long AtMs, long Committed)? _first;

    /// <summary>The origin of those writes; none if no reply has waited.</summary>
    public IncarnationId Origin => stream.CopyWait.Logged?.Origin ?? IncarnationId.None;

    /// <summary>How many of them the last verdict has discarded.</summary>
    public long Discarded { get; private set; }

    /// <summary>The witnesses of the last verdict on a rebuild.</summary>
    public Survivors Survivors { get; private set; }

    /// <summary>Judges only those writes.</summary>
    public UncopiedVerdict Judge() => Judge(static _ => true);

    /// <summary>The same for a replica that can drop them only by loading a peer's keyspace.</summary>
    /// <param name="allowsRebuild">Whether these peers suffice for that.</param>
    public UncopiedVerdict JudgeRebuild(Func<Survivors, bool> allowsRebuild) =>
        Judge(witnesses => allowsRebuild(Survivors = Compare(witnesses)));

    private static long NumberAt(List<Peer> holders, IncarnationId origin) =>
        holders.Max(peer => Math.Max(peer.Vector[origin].Number, peer.Status!.Collected[origin].Number));

    private UncopiedVerdict Judge(Func<List<Peer>, bool> isSafe)
    {
        Discarded = 0;
        if (stream.CopyWait.Logged is not { } logged)
            return UncopiedVerdict.Keep;
        var heard = logged.Witnesses.Select(peers.Find).Where(peers.IsLive).OfType<Peer>().ToList();
        if (heard.Count == 0)
            return MayHearWitness(logged) ? WaitOrKeep() : UncopiedVerdict.Keep;
        var copied = NumberAt([.. peers.All.Where(peers.IsLive)], logged.Origin);
        var uncopied = stream.Origins.AppliedOf(logged.Origin) - copied;
        if (uncopied <= 0)
            return UncopiedVerdict.Keep;
        var otherwise = WaitOrKeep();
        var isUnacknowledged = heard.Count == logged.Witnesses.Count && copied >= logged.After;
        if (!isUnacknowledged || !isSafe(heard))
            return otherwise;
        Discarded = uncopied;
        return UncopiedVerdict.Discard;
    }

    // After a restart of the whole group, the registry has other processes.
    private bool MayHearWitness(CopyWaitItem logged) =>
        peers.Serving().Any() && logged.Witnesses.Any(peers.Registry.IsCurrent);

    private UncopiedVerdict WaitOrKeep()
    {
        _first ??= (context.ElapsedMs, stream.Origins.AppliedOf(peers.Registrations.CommitOrigin));
        var isOverdue = context.ElapsedMs - _first.Value.AtMs >= context.Times.PatienceMs;
        return isOverdue ? UncopiedVerdict.Keep : UncopiedVerdict.Wait;
    }

    // Nothing is set aside, so the witnesses need every write besides these, and not only the commits.
    private Survivors Compare(List<Peer> witnesses)
    {
        var voters = peers.Registry.Current.Where(static entry => entry.Votes).ToList();
        var voting = witnesses.Count(peer => voters.Exists(voter => voter.Incarnation == peer.Replica));
        return new(voting, new Voters(voters.Count))
        {
            HaveAllCommits = stream.Origins.Others.All(other => Have(witnesses, other.Key, other.Value)),
        };
    }

    private bool Have(List<Peer> witnesses, IncarnationId origin, OriginProgress progress)
    {
        // These are the writes to be discarded.
        if (origin == Origin)
            return true;
        // A live origin has all its own writes.
        if (peers.IsLive(peers.Find(origin)))
            return true;
        if (origin == peers.Registrations.CommitOrigin)
            return NumberAt(witnesses, origin) >= _first!.Value.Committed;
        return !progress.HasOpenWritesBeyond && NumberAt(witnesses, origin) >= progress.Applied;
    }
}
