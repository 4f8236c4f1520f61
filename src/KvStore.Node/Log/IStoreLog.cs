using KvStore.Commands.Views;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>
/// What the store asks of its log, whether the node has one on disk (<see cref="StoreDisk"/>) or keeps its data in
/// memory (<see cref="NoLog"/>). Used on the store's turn only.
/// </summary>
internal interface IStoreLog
{
    /// <summary>How many items a batch that was executed now has to wait for.</summary>
    long Awaited { get; }

    /// <summary>Replies that wait for so many items may leave.</summary>
    long Answerable { get; }

    /// <summary>Why clients can't write at the moment, as the error that they get; null when they can.</summary>
    string? Refusal { get; }

    /// <summary>True if the log refuses writes, but FLUSHALL would make room.</summary>
    bool TakesFlush => false;

    /// <summary>True while the log can't be written, and <see cref="Refusal"/> says why.</summary>
    bool IsBlocked { get; }

    /// <summary>
    /// True while writes are refused and all else is answered: a batch that is executed now adds nothing to the log,
    /// and what waits for it may wait for long.
    /// </summary>
    bool AnswersReads { get; }

    /// <summary>True while a flush of the replica would gain nothing.</summary>
    bool DefersFlush { get; }

    /// <summary>Whether <see cref="SyncIfDue"/> would begin a sync now.</summary>
    bool IsSyncDue { get; }

    /// <summary>True from the wish for a snapshot until it is published or has failed.</summary>
    bool IsSnapshotting { get; }

    /// <summary>Snapshots that were published or failed since the start.</summary>
    long SnapshotsEnded { get; }

    /// <summary>Why the last snapshot failed; null when it did not, and before the first.</summary>
    string? SnapshotError { get; }

    /// <summary>When the last snapshot was published, in Unix milliseconds; 0 for never.</summary>
    long LastSnapshotMs { get; }

    /// <summary>What INFO tells of the log in fields that other servers have too.</summary>
    PersistenceInfo Info { get; }

    /// <inheritdoc cref="ISnapshots.History"/>
    IHistoryFiles? History => null;

    /// <summary>Begins to recover; the replica waits until it is done.</summary>
    void Start(ITimerScheduler timers);

    /// <summary>
    /// Writes the rest, marks the log as complete, and has the disk sync that and give the folder back. The store
    /// does not wait for that: who opened the disk disposes it.
    /// </summary>
    /// <param name="isInOrder">False where the store has failed in the middle of something: then nothing more is
    /// written, since a part of it is no state that clients may ever see.</param>
    void Stop(bool isInOrder);

    /// <summary>
    /// Appends the items and writes them, if the log can be written now. False when something still waits, or when
    /// the clock reservation on disk does not cover all versions yet: then no message that builds on them may leave.
    /// </summary>
    bool Write(IReadOnlyList<LogItem> items);

    /// <summary>Begins to sync when it is due.</summary>
    /// <param name="mayBlock">Whether this thread may do a short sync itself.</param>
    void SyncIfDue(bool mayBlock);

    /// <summary>
    /// Wants a snapshot when the log has grown enough, and begins one that is wanted when everything so far is written.
    /// </summary>
    void SnapshotIfDue();

    /// <summary>Time has passed: sets the replica's contents aside if it asks for that.</summary>
    void Tick();

    /// <summary>Has a snapshot taken from here on; the reason if it can't be.</summary>
    string? StartSnapshot();

    /// <summary>Whether a peer's message can be taken in: what it brings must be logged.</summary>
    bool MayReceive(PeerMessage message);

    /// <summary>Is shown every message of a peer, since a damaged log stays closed until a peer serves.</summary>
    void Hear(PeerMessage message)
    {
    }

    /// <summary>Takes a message of the disk, or one of the log to itself.</summary>
    void Receive(ILogEvent message);

    /// <summary>Appends the fields of INFO that only this server has.</summary>
    /// <param name="info">The section <c>persistence</c>.</param>
    /// <param name="repliesHeld">How many batches wait for the log with their replies.</param>
    void AppendInfo(InfoText info, int repliesHeld);
}
