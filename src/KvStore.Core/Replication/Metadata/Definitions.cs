using System.Text;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Metadata;

/// <summary>
/// Replicates users, settings, function libraries and search indexes. Every status carries their hash, and a replica
/// with a complete keyspace sends their head to a peer whose hash differs. That peer then pulls the indexes that it
/// lacks. They are not keys, so no flush covers them.
/// </summary>
/// <remarks>
/// Invariants: the last change of a name wins, and is logged in the turn that applies it. A replica that joins a
/// cluster takes that cluster's definitions and discards its own. The changes of a draft are visible only within it.
/// </remarks>
public sealed class Definitions
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly DefinitionOutbox _outbox;
    private readonly IndexPulls _pulls;
    private IReadOnlyList<(string Name, string Rules)> _initialUsers = [];

    // The database for which this replica has discarded its own indexes. Those that it has now are from there.
    private (ReplicaId Replica, ulong Generation) _joined;

    // As of the last status of a serving peer.
    private bool _peerHasAny;

    // Whether a serving peer has ever reported the same definitions.
    private bool _hasMatchedPeer;

    // Null outside a draft.
    private DefinitionSet? _drafted;

    internal Definitions(ReplicaContext context, Peers peers) =>
        (_context, _peers, _outbox, _pulls, Drops) = (context, peers, new(context, peers), new(context), new(context));

    /// <summary>The definitions; another instance after each change.</summary>
    public DefinitionSet Current
    {
        get => _drafted ?? field;
        private set => (field, _context.StoredDefinitions.Written) = (value, value.Hash);
    } = DefinitionSet.Empty;

    /// <summary>Called after any node has changed the head. Listeners add themselves with +=.</summary>
    public Action? Changed { get; set; }

    /// <summary>Set if the initial users are unusable. It is thrown rather than found an open database.</summary>
    public Exception? FoundingError { get; set; }

    /// <summary>True while a serving peer has definitions, and none have arrived.</summary>
    public bool AwaitsFirst => _peerHasAny && Current.Hash == DefinitionSet.Empty.Hash;

    /// <summary>
    /// True while <see cref="Current"/> may lack users: the log is replayed, or is damaged and a peer will send them.
    /// </summary>
    public bool IsRestoring => _context.Stage.IsRecovering
        || (IsDamaged && !IsConfirmed && HasRepairingPeer);

    /// <summary>True on an empty replica until it has learnt the users of its database, or that it has none.</summary>
    public bool AreUsersUnknown => _context.Stage is { IsComplete: false, LastCopy: LastCopy.None }
        && (_context.Stage.Source is null || AwaitsFirst)
        && !(_hasMatchedPeer || HasMap || IsDamaged || Current.Users.Any());

    /// <summary>True if the serving peers last reported these definitions, so no known change is missing.</summary>
    public bool MatchesPeers => _peers.Serving().All(peer => peer.DefinitionsHash == Current.Hash);

    /// <summary>True once a replica with a damaged folder has the definitions of a serving peer.</summary>
    public bool IsConfirmed { get; internal set; }

    /// <summary>True within <see cref="Changed"/> if the definitions are those of a cluster just joined.</summary>
    public bool IsReplacing { get; private set; }

    /// <summary>True if this process has started on a damaged folder.</summary>
    internal bool IsDamaged { get; set; }

    internal IndexDrops Drops { get; }

    /// <summary>The message that carries the definitions between groups.</summary>
    internal MapUpdate WithMap => _outbox.WithMap(Drops.Shareable(Current));

    /// <summary>True while this replica must not begin to serve, because it is still fetching indexes.</summary>
    internal bool AwaitsIndexes => _pulls.IsCatchingUp;

    /// <summary>The items that store all definitions.</summary>
    internal LogItem[] Items => Current == DefinitionSet.Empty ? [] : DefinitionOutbox.ItemsOf(Current);

    // With a slot map, changes go to all groups, and heartbeats repair losses in place of statuses.
    private bool HasMap => _context.Map.Lineage != 0;

    private bool HasRepairingPeer =>
        _context.Stage is { NeedsDonor: true } or { Salvage.IsPooled: true } || _peers.Serving().Any();

    // A former leader that starts does not know yet whether its last changes are beyond a boundary.
    private bool MayRevokeIndexChanges =>
        (_context.CopyPromise is not null || _context.UsesTerms) && !_context.Stage.IsServing;

    /// <summary>Stores users, all or none. Empty rules delete one. Returns null, or an error line.</summary>
    public string? PutUsers(params IReadOnlyList<(string Name, string Rules)> changes) =>
        Put(DefinitionKind.User, changes);

    /// <summary>Stores users and notes as one change. A null value removes a note. Returns null, or an error.</summary>
    public string? PutUsers(
        IReadOnlyList<(string Name, string Rules)> changes, IEnumerable<(string Name, string? Value)> notes)
    {
        var texts = notes.Select(static note => (DefinitionSet.NotePrefix + note.Name, SettingText(note.Value)));
        var refusal = Prepare(Current, DefinitionKind.User, changes, out var next)
            ?? Prepare(next, DefinitionKind.Setting, [.. texts], out next);
        if (refusal is null)
            Publish(next);
        return refusal;
    }

    /// <summary>Sets the users to store if this replica founds a database. Returns null, or an error line.</summary>
    public string? SetInitialUsers(IReadOnlyList<(string Name, string Rules)> users)
    {
        _initialUsers = users;
        return Prepare(Current, DefinitionKind.User, users, out _);
    }

    /// <summary>Stores settings, all or none. A null value removes one. Returns null, or an error line.</summary>
    public string? PutSettings(IEnumerable<(string Name, string? Value)> changes) =>
        Put(DefinitionKind.Setting, [.. changes.Select(static c => (c.Name, SettingText(c.Value)))]);

    /// <summary>Stores libraries, all or none. Empty code deletes one. Returns null, or an error line.</summary>
    public string? PutLibraries(params IReadOnlyList<(string Name, string Code)> changes) =>
        PutWithin(
            DefinitionKind.Library, "libraries", DefinitionSet.MaxLibraries, DefinitionSet.MaxLibraryBytes, changes);

    /// <summary>
    /// Stores indexes and aliases, all or none. Empty text deletes one. A name must fit in a stored name, and not begin
    /// with a space. Returns null, or an error line.
    /// </summary>
    public string? PutIndexes(params IReadOnlyList<(string Name, string Text)> changes)
    {
        // No earlier than the last mutation, so that a boundary also orders the changes of indexes.
        var nowMs = Math.Max(_context.NowMs, (long)(_context.Clock.Last >> HybridClock.CounterBits));
        var next = Current.Split().With(DefinitionKind.Index, nowMs, changes);
        if (changes.Any(static change => change.Text.Length > 0) && next.IndexTree
                is { LiveCount: > DefinitionSet.MaxIndexes } or { LiveBytes: > DefinitionSet.MaxTotalIndexBytes })
            return TooMany("indexes", DefinitionSet.MaxIndexes, DefinitionSet.MaxTotalIndexBytes);
        Publish(next);
        return null;
    }

    /// <summary>Call before a new keyspace is logged as complete, so that no crash leaves it without users.</summary>
    internal void Found()
    {
        _peerHasAny = false;
        // A slot map, or the intact part of a damaged folder, belongs to an existing database.
        if (!HasMap && _context.Stage is { IsComplete: false, Salvage: null } && !Current.Users.Any())
            Set(FoundingError is null ? Current.WithInitialUsers(_initialUsers) : throw FoundingError);
    }

    /// <summary>Sends the definitions to a peer whose hash differs.</summary>
    internal void Answer(ReplicaStatus theirs)
    {
        if (theirs.Ready)
            _peerHasAny = theirs.Users != DefinitionSet.Empty.Hash;
        _hasMatchedPeer |= theirs.Ready && theirs.Users == Current.Hash;
        IsConfirmed |= IsDamaged && theirs.Ready && theirs.Users == Current.Hash
            && theirs.Generation == _peers.Registry.Generation;
        if (theirs.Users != Current.Hash && _context.Stage.IsComplete && !HasMap)
            _context.Outbox.SendAtOnce(theirs.Replica, new UsersUpdate(_context.Identity.Incarnation, Current.Head));
    }

    /// <summary>Takes in a peer's definitions, or its request for them.</summary>
    /// <param name="message">The message.</param>
    /// <param name="isCurrentElsewhere">Whether its sender is of another group, which has not forgotten it.</param>
    internal void Receive(PeerMessage message, bool isCurrentElsewhere)
    {
        if (message is UsersUpdate head)
            OnUpdate(head);
        else if (message is IndexUpdate update)
            TryMerge(update, isCurrentElsewhere, isPassedOn: _context.Stage.IsServing);
        else if (message is IndexAnswer answer && TryMerge(answer.Update, isCurrentElsewhere, isPassedOn: false))
            _pulls.Continue(answer, Current.IndexTree);
        else if (message is IndexRequest request && Current.IsSplit && (HasMap || _context.Stage.IsComplete))
            _pulls.Answer(request, MayRevokeIndexChanges ? IndexTree.Empty : Drops.Shareable(Current).IndexTree);
    }

    /// <summary>Fetches the indexes that belong to a head, unless it contains them.</summary>
    internal void PullIndexes(IncarnationId from, DefinitionSet head)
    {
        if (head.IsSplit)
            _pulls.Start(from, Current.IndexTree);
    }

    /// <summary>Merges the definitions of another node of this cluster.</summary>
    internal void Merge(DefinitionSet theirs) => Set(Current.Merge(theirs));

    /// <summary>Merges the head that a node has sent.</summary>
    internal void MergeFrom(IncarnationId sender, DefinitionSet head, bool isCurrentElsewhere) =>
        Merge(Drops.AreTakenFrom(sender, isCurrentElsewhere) ? head : head.WithoutIndexDrops());

    /// <summary>Until <see cref="EndDraft"/>, changes are neither logged, sent nor reported.</summary>
    internal void BeginDraft() => _drafted = Current;

    /// <summary>Undoes the draft's changes.</summary>
    internal void EndDraft() => _drafted = null;

    /// <summary>Applies the changes of a committed draft. The leader also sends them, for the other groups.</summary>
    internal void Commit(DefinitionSet changes, bool isLeader)
    {
        if (isLeader)
            Publish(Current.Merge(changes));
        else
            Merge(changes);
    }

    /// <summary>Lets the peers' indexes return, because the flush that dropped them will not be merged.</summary>
    internal void RevokeIndexDrops()
    {
        _pulls.Reset();
        Set(Current.WithoutIndexDrops());
    }

    /// <summary>Forgets the changes of indexes that may be later than a clock. The peers' entries return.</summary>
    /// <param name="afterClock">The clock of a boundary.</param>
    /// <param name="donor">The peer to ask for them at once; null to wait for the next statuses.</param>
    internal void RevokeIndexChanges(ulong afterClock, IncarnationId? donor)
    {
        var sinceMs = afterClock >> HybridClock.CounterBits;
        var entries = Current.IndexTree.Entries;
        var revoked = entries.RemoveAll(entry => entry.Definition.Clock >> HybridClock.CounterBits >= sinceMs);
        if (revoked == 0)
            return;
        Set(Current.WithIndexes(IndexTree.Of(entries)));
        _pulls.Reset();
        if (donor is { } peer)
            _pulls.Start(peer, Current.IndexTree);
    }

    /// <summary>Discards this node's definitions for those of the cluster that it joins.</summary>
    internal void Replace(DefinitionSet theirs)
    {
        _pulls.Reset();
        IsReplacing = true;
        Set(theirs);
        IsReplacing = false;
    }

    /// <summary>Takes definitions that the log has.</summary>
    internal void Restore(DefinitionSet definitions)
    {
        (var before, Current) = (Current, definitions);
        if (!definitions.HasSameHead(before))
            Changed?.Invoke();
    }

    private static string SettingText(string? value) => value is null ? "" : "=" + value;

    private static string TooMany(string noun, int maxCount, int maxBytes) =>
        $"ERR too many {noun}: the limit is {maxCount}, with {maxBytes} bytes in all";

    // Merges a peer's head, or takes it if this replica is joining.
    private void OnUpdate(UsersUpdate update)
    {
        if (FindSource(update.Replica) is not { } peer)
            return;
        var (theirs, database) = (update.Definitions, (_context.Identity.ReplicaId, peer.Generation));
        // A returning replica makes no set-aside backup of its libraries, also if its writes are not merged.
        if (_context.Stage is { IsComplete: true } or { HasUnmergedWrites: true } or { IsRestOnPeers: true })
        {
            MergeFrom(update.Replica, theirs, isCurrentElsewhere: false);
        }
        else if (_joined == database)
        {
            Set(Current.WithHead(theirs));
        }
        else
        {
            _joined = database;
            _pulls.Reset();
            Set(theirs);
        }
        PullIndexes(update.Replica, theirs);
    }

    // What is news here is passed on, because its sender may have failed before it reached all nodes.
    private bool TryMerge(IndexUpdate update, bool isCurrentElsewhere, bool isPassedOn)
    {
        var hasMap = update.Lineage != 0;
        if (_context.Stage.IsRecovering
            || (hasMap ? update.Lineage != _context.Map.Lineage : FindSource(update.Replica) is null))
            return false;
        // A replica that has not joined any database yet hears them all.
        if (!hasMap && _peers.Find(update.Replica)!.Generation != _joined.Generation)
            _joined = default;
        var mayDrop = Drops.AreTakenFrom(update.Replica, isCurrentElsewhere);
        var changes = mayDrop ? update.Changes : update.Changes.WithoutDeletions();
        Set(Current.Split().Merge(changes), isAnnounced: isPassedOn);
        return true;
    }

    // The sender, if it has no slot map and its definitions may be taken now.
    private Peer? FindSource(IncarnationId sender)
    {
        // Its definitions may be from another cluster.
        if (HasMap && _context.Stage.IsComplete)
            return null;
        // The set-aside backup needs this replica's own libraries.
        if (_context.Stage.IsSettingAside)
            return null;
        return _peers.Find(sender) is { } peer && !_peers.HasDivergentHistory(peer) ? peer : null;
    }

    private string? PutWithin(
        DefinitionKind kind, string noun, int maxCount, int maxBytes, IReadOnlyList<(string Name, string Text)> changes)
    {
        var next = Current.With(kind, _context.NowMs, changes);
        var bytes = next.BytesOf(kind);

        // Leaves room in a message for what other nodes accept at the same time.
        var roomBytes = _context.Settings.LongestMessageBytes - (next.Bytes.Length - bytes);
        maxBytes = Math.Min(maxBytes, roomBytes / 4);
        if (changes.Any(static change => change.Text.Length > 0)
            && (bytes > maxBytes || next.CountOf(kind) > maxCount))
            return TooMany(noun, maxCount, maxBytes);
        Publish(next);
        return null;
    }

    private string? Put(DefinitionKind kind, IReadOnlyList<(string Name, string Text)> changes)
    {
        var refusal = Prepare(Current, kind, changes, out var next);
        if (refusal is null)
            Publish(next);
        return refusal;
    }

    private string? Prepare(
        DefinitionSet from,
        DefinitionKind kind,
        IReadOnlyList<(string Name, string Text)> changes,
        out DefinitionSet next)
    {
        next = from;
        foreach (var (name, text) in changes)
        {
            if (name.Length == 0 || Encoding.UTF8.GetByteCount(name) > DefinitionSet.MaxNameBytes)
                return $"ERR a user name must be 1 to {DefinitionSet.MaxNameBytes} bytes";
            if (Encoding.UTF8.GetByteCount(text) > DefinitionSet.MaxTextBytes)
                return $"ERR a user's rules must not exceed {DefinitionSet.MaxTextBytes} bytes";
            next = next.With(kind, _context.NowMs, (name, text));
        }
        var bytes = next.Bytes.Length - next.BytesOf(DefinitionKind.Library) - next.BytesOf(DefinitionKind.Index);
        if (changes.Any(static change => change.Text.Length > 0)
            && (bytes > DefinitionSet.MaxBytes || next.Bytes.Length > _context.Settings.LongestMessageBytes))
            return "ERR too many users: all users and their rules must fit in one message between nodes";
        return null;
    }

    private void Publish(DefinitionSet next)
    {
        if (_drafted is null)
            Set(next, isAnnounced: true);
        else if (next.Hash != Current.Hash)
            _drafted = next;
    }

    private void Set(DefinitionSet definitions, bool isAnnounced = false)
    {
        if (definitions.Hash == Current.Hash)
            return;
        _outbox.Add(Current, definitions, isAnnounced);
        Restore(definitions);
    }
}
