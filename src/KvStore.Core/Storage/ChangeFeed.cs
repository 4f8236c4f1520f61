using System.Runtime.CompilerServices;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

// The feed reports each ChangeKind from every source: a client, a peer, repair, eviction, a slot move or recovery.
//
// * Subscribe reports only committed changes. Slot moves and exact backups use it. A transaction is reported at its
//   commit, and may leave out values that it has overwritten.
// * SubscribeEarly reports each visible change as it is made, with its WriteStage, and never reports that it was
//   undone. Keyspace events and tracking use it because they must know which command wrote. WATCH, blocked clients and
//   the cache of consumer groups use it because they must act before the round's next command.
// * A key's own entry removes its older members and its expiry entry without further reports. The collection of
//   tombstones and spent deadlines is not reported, nor is an entry that loses its merge.
// * The feed includes keys that are moving in or out of the group. Groups.Owns tells them apart.
//
// Search indexes and the cache of time series' labels also subscribe early.
//
// A listener runs on the store's turn, in the middle of the change. It should note the key, and read it later. Without
// a listener, a write only tests a flag, so listeners subscribe only while they have work.

/// <summary>Follows a <see cref="ChangeFeed"/>.</summary>
public interface IChangeListener
{
    /// <summary>Called in the middle of a change, so it must neither write nor make a read that expires keys.</summary>
    void OnChange(in Change change);
}

/// <summary>Reports the changes of a keyspace from every source.</summary>
public sealed class ChangeFeed
{
    // Copied on write, because a listener may leave while it is called.
    private IChangeListener[] _committed = [];
    private IChangeListener[] _early = [];

    /// <summary>Without a listener, a write only tests this.</summary>
    public bool HasListeners { get; private set; }

    /// <summary>True if a transaction must keep its mutations for <see cref="ReportCommitted"/>.</summary>
    internal bool NeedsCommits => _committed.Length > 0;

    internal WriteStage Stage { get; set; }

    /// <summary>While writes may be undone, the entries up to this version are the committed ones.</summary>
    internal VersionStamp LastCommitted { get; set; }

    /// <summary>True while entries are only moved in memory.</summary>
    internal bool IsMuted { get; set; }

    /// <summary>Reports each change once it is committed, and never one that is undone.</summary>
    public void Subscribe(IChangeListener listener) => Use([.. _committed, listener], _early);

    /// <summary>
    /// Reports each change that a command could see as soon as it is made, even if it may be undone. This is for
    /// listeners that must know which command made it, or act before the next one.
    /// </summary>
    public void SubscribeEarly(IChangeListener listener) => Use(_committed, [.. _early, listener]);

    /// <summary>Ends a listener's subscription, if it has one.</summary>
    public void Unsubscribe(IChangeListener listener) =>
        Use([.. _committed.Where(l => l != listener)], [.. _early.Where(l => l != listener)]);

    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void ReportWritten(ReadOnlySpan<byte> name, in EntryView entry, bool isVisible) =>
        Report(new(ChangeKind.Written, name, entry), isVisible);

    internal void Report(ChangeKind kind, VersionStamp version = default, ReadOnlySpan<byte> name = default) =>
        Report(new(kind, name, new(version, EntryKind.Deleted, 0, [])), isVisible: true);

    internal void ReportFlush(FlushBound flush) => Report(Change.Of(flush), isVisible: true);

    internal void ReportCommitted(in Change change)
    {
        foreach (var listener in _committed)
            listener.OnChange(change);
    }

    private void Report(in Change change, bool isVisible)
    {
        if (IsMuted)
            return;
        foreach (var listener in isVisible ? _early : [])
            listener.OnChange(change with { Stage = Stage });
        // No rollback brings back a committed value that has expired.
        if (Stage is WriteStage.Committed or WriteStage.Decided
            || (change.Kind is not (ChangeKind.Written or ChangeKind.Flushed) && change.Entry.Version <= LastCommitted))
            ReportCommitted(change);
    }

    private void Use(IChangeListener[] committed, IChangeListener[] early) =>
        (_committed, _early, HasListeners) = (committed, early, committed.Length + early.Length > 0);
}
