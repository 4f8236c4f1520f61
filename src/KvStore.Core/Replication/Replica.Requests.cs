using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication;

/// <content>
/// What commands write, what operators ask for, and what the owner of the log and of the membership does and tells.
/// </content>
public sealed partial class Replica
{
    /// <summary>
    /// Asks the peers with the next flush how far they are, since a client waits for them. Else they say it ten times a
    /// second at most.
    /// </summary>
    public void AskAcknowledgements() => _stream.AskAcknowledgements();

    /// <summary>
    /// Makes or changes a user, on all replicas; answers why that can't be, as a whole error line, or null.
    /// </summary>
    /// <param name="name">Its name.</param>
    /// <param name="rules">What it may do; empty for one that is deleted.</param>
    public string? PutUser(string name, string rules) => PutUsers([(name, rules)]);

    /// <summary>As <see cref="PutUser"/>, several at once: all of them are changed, or none.</summary>
    public string? PutUsers(IReadOnlyList<(string Name, string Rules)> changes) => _users.Put(changes);

    /// <summary>
    /// Changes the memory limit, and what a write does when it is exceeded, until the process ends. The
    /// peers are told at once: where theirs are others, the fewer refuse writes until all have the same.
    /// </summary>
    /// <param name="bytes">0 for no limit.</param>
    /// <param name="eviction">What a write does that finds more in use.</param>
    public void ChangeMemoryLimit(long bytes, EvictionPolicy eviction)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        _context.Settings = _context.Settings with { MemoryLimitBytes = bytes, Eviction = eviction };
        _context.NextStatusMs = 0;
    }

    /// <summary>
    /// Has a new clock reservation written with the next flush, unless one that suffices is on its way already.
    /// </summary>
    public void ExtendClockReservation() => _clock.Extend();

    /// <summary>
    /// The question to the voters that the next flush sends, to which a command above level one adds its keys.
    /// </summary>
    public QuorumRound JoinQuorumRead() => _quorum.Coordinator.JoinRead();

    /// <inheritdoc cref="Coordinator.JoinHold"/>
    public QuorumRound? JoinQuorumHold(
        QuorumRound read, int first, int count, ConsistencyLevel level, bool hasWritten) =>
        _quorum.Coordinator.JoinHold(read, first, count, level, hasWritten);

    /// <inheritdoc cref="Proposer.Join(Contention)"/>
    public QuorumRound? JoinBallot(Contention contention) => _quorum.Proposer.Join(contention);

    /// <inheritdoc cref="Proposer.Admit"/>
    public bool AdmitToBallot(QuorumRound round, int first, int count, bool deletes = false) =>
        _quorum.Proposer.Admit(round, first, count, deletes);

    /// <inheritdoc cref="Proposer.GiveUp"/>
    public void GiveUpBallot(QuorumRound round, Contention contention) => _quorum.Proposer.GiveUp(round, contention);

    /// <inheritdoc cref="Proposer.JoinHold"/>
    public QuorumRound? JoinBallotHold(QuorumRound round, int first, int count) =>
        _quorum.Proposer.JoinHold(round, first, count);

    /// <summary>It is time for what <see cref="BallotsDueMs"/> has announced.</summary>
    public void CheckBallots() => _quorum.Proposer.Check();

    /// <summary>
    /// The cluster had judged this process dead, and takes it in again as another member. The data, the incarnation and
    /// whether it serves stay: only the name by which its peers find its member is new. <see cref="MemberUp"/> with
    /// that name follows.
    /// </summary>
    public void Rename(string member) => _peers.Rename(member);

    /// <summary>The cluster cannot reach a member; it may come back.</summary>
    public void MemberUnreachable(string member) => _peers.MemberUnreachable(member);

    /// <summary>Has a session with every peer that serves, one after the other; with how many.</summary>
    public int Repair() => _scheduler.Repair();

    /// <summary>
    /// Gives up a replica that does not come back, so that deletions no longer wait for it. If it comes back all the
    /// same it discards what it has, its unreplicated writes included, and joins anew.
    /// </summary>
    /// <returns>Null when it is done, otherwise why not.</returns>
    public string? Forget(string name) => _registrar.Forget(name);

    /// <summary>Keeps this replica's database, and has the nodes of the <see cref="Rival"/> discard theirs.</summary>
    /// <returns>Null when it is done, otherwise why not.</returns>
    public string? KeepGeneration() => _generations.Keep();

    /// <summary>The backup that <see cref="MustSetAside"/> asked for is on stable storage.</summary>
    public void CompleteSetAside() => _lifecycle.HasUnsavedContents = false;

    /// <summary>
    /// Has a replica vote at the levels above one, or another no longer, or both in one step. All that vote, or have
    /// voted, have to be there.
    /// </summary>
    /// <param name="added">The name of the one that is to vote; null for none.</param>
    /// <param name="removed">The name of the one that is not to vote any more; null for none.</param>
    /// <returns>Null when it is done, otherwise why not.</returns>
    public string? ChangeVoters(string? added, string? removed) => _registrar.ChangeVoters(added, removed);

    /// <summary>
    /// Takes back one item of the log or of a snapshot, in the order in which they were written. Twice is as good as
    /// once.
    /// </summary>
    public void Restore(LogItem item) => _recovery.Restore(item);

    /// <summary>
    /// Some of what was on disk may be missing: this replica votes no more before it has compared itself with all
    /// others.
    /// </summary>
    public void ForgetVote() => _quorum.Electorate.Forget();

    /// <summary>
    /// What a snapshot that begins now will hold at its end: claims about everything applied so far, all of which must
    /// be written. To be appended behind the last chunk, since no vector may be there before its data.
    /// </summary>
    public IReadOnlyList<LogItem> SnapshotClaims() => _snapshot.Begin();

    /// <summary>Entries from <paramref name="cursor"/> on.</summary>
    /// <param name="cursor">0 to begin; moved on; 0 when the walk is complete.</param>
    /// <param name="maxBytes">About how many; one record may exceed it.</param>
    /// <returns>The entries; valid until the next chunk.</returns>
    public EntriesItem SnapshotChunk(ref ulong cursor, int maxBytes) => _snapshot.Next(ref cursor, maxBytes);

    /// <summary>
    /// No more chunks are taken, since there are none or since the snapshot came to nothing: what waited for it may be
    /// collected. One that failed unsaid would hold deletions on this replica alone, which its peers would offer to
    /// repair for ever.
    /// </summary>
    public void EndSnapshot() => _snapshot.End();

    /// <summary>
    /// All that was put into <see cref="Outbox"/> has been written, and is about to be synced. Called behind a flush,
    /// when nothing waits for the next one.
    /// </summary>
    public void SyncStarting()
    {
        if (_origins.Pending.Length > 0 || _log.HasUnwritten)
            throw new CorruptStateException(
                "A sync was announced while something waits to be written: the vector would promise it.");
        // A keyspace that is not complete yet is given up at a restart, and what it holds with it.
        _durability.SyncStarting(IsComplete ? Vector() : VersionVector.Empty, Registry);
        _quorum.SyncStarting();
    }

    /// <summary>
    /// What was written before the last <see cref="SyncStarting"/> is on stable storage: stamps may go up to its clock
    /// reservation.
    /// </summary>
    public void SyncDone()
    {
        _durability.SyncDone();
        _quorum.SyncDone();
    }

    /// <summary>
    /// What was there at the last <see cref="SyncDone"/> would be missed by a start that does not find it: others may
    /// be told.
    /// </summary>
    public void SyncClaimed()
    {
        _durability.SyncClaimed();
        _quorum.SyncClaimed();
    }
}
