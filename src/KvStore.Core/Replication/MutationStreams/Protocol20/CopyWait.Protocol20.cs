namespace KvStore.Core.Replication.MutationStreams;

// At protocol 20, every node's replies wait here unless kv.consistency.wait-for-copy is off.
//
// Under auto, commands at level one do not wait, and neither do those that kv.consistency.local keeps on their node.
//
// A CopyWaitItem in the log promises that replies wait, and names the peers that can confirm. So after a failure the
// node knows whether a client may have been told of a write beyond its boundary (Boundaries).

/// <content>
/// The log's promise to wait for copies. Invariant: the last <see cref="CopyWaitItem"/> of the log is true. So the item
/// that ends its promise is in the outbox before a reply can leave without a copy.
/// </content>
public sealed partial class CopyWait
{
    /// <summary>True if <see cref="RenewPromise"/> must precede the next reply that waits.</summary>
    public bool IsPromiseOutdated => MayPromise ? Logged?.Origin != _origin : Logged is not null;

    /// <summary>True if <see cref="EndPromise"/> must precede the reply to a write that does not wait.</summary>
    public bool HasPromise => Logged is not null;

    private bool MayPromise => NeedsCopies && HasWitnesses;

    private CopyWaitItem? Logged => _context.CopyPromise;

    /// <summary>
    /// Logs what replies wait for from now on. Until then the last promise holds, also that of an earlier process, so a
    /// node that has answered nobody can still drop its writes.
    /// </summary>
    /// <param name="after">The last mutation that an earlier reply may have shown.</param>
    public void RenewPromise(long after) => Log(after, MayPromise ? _witnesses : []);

    /// <summary>Logs that a write is acknowledged without a copy, so that no boundary drops it.</summary>
    public void EndPromise() => Log(Last, []);

    internal void Restore(CopyWaitItem item) => _context.CopyPromise = item.Witnesses.Count > 0 ? item : null;

    /// <summary>Whether the log shows that no client was told of a write beyond a boundary.</summary>
    internal bool IsUnacknowledgedBeyond(Boundary boundary)
    {
        if (Logged is not { } promise || promise.Origin != boundary.Origin)
            return false;
        return promise.After <= boundary.End.Number && promise.Witnesses.All(boundary.Witnesses.Contains);
    }

    private void EndPromiseIfAlone()
    {
        // The replies that wait are about to leave.
        if (!NeedsCopies && _awaited > _confirmed && HasPromise)
            EndPromise();
    }

    private void PromiseNewWitnesses()
    {
        if (Logged is not { } promise || promise.Origin != _origin || promise.Witnesses.SequenceEqual(_witnesses))
            return;
        // A witness that is gone may have confirmed any write so far.
        Log(after: promise.Witnesses.All(IsWitness) ? promise.After : Last, _witnesses);
    }

    private void Log(long after, IncarnationId[] witnesses)
    {
        var item = new CopyWaitItem(_origin, after, witnesses);
        _context.Outbox.PersistNow(item);
        Restore(item);
    }
}
