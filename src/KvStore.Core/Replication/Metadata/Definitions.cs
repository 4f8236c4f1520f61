using System.Text;

namespace KvStore.Core.Replication.Metadata;

/// <summary>
/// Replicates users, settings, function libraries and search indexes. Every status carries their hash, and a replica
/// with a complete keyspace sends them all to a peer whose hash differs. They are not keys, so no flush covers them.
/// </summary>
/// <remarks>
/// Invariants: the last change of a name wins, and is logged in the turn that applies it. A replica that joins a
/// cluster takes that cluster's definitions and discards its own. The changes of a draft are visible only within it.
/// </remarks>
public sealed class Definitions
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;

    // Null outside a draft.
    private DefinitionSet? _drafted;

    internal Definitions(ReplicaContext context, Peers peers) => (_context, _peers) = (context, peers);

    /// <summary>The definitions; another instance after each change.</summary>
    public DefinitionSet Current
    {
        get => _drafted ?? field;
        private set => (field, _context.StoredDefinitions.Written) = (value, value.Hash);
    } = DefinitionSet.Empty;

    /// <summary>Called after a change by this node or another. Listeners add themselves with +=.</summary>
    public Action? Changed { get; set; }

    /// <summary>
    /// True while <see cref="Current"/> may lack users: the log is replayed, or is damaged and a peer will send them.
    /// </summary>
    public bool IsRestoring => _context.Stage.IsRecovering
        || (IsDamaged && !IsConfirmed && (_context.Stage.NeedsDonor || _peers.Serving().Any()));

    /// <summary>True once a replica with a damaged folder has the definitions of a serving peer.</summary>
    public bool IsConfirmed { get; internal set; }

    /// <summary>True within <see cref="Changed"/> if the definitions are those of a cluster just joined.</summary>
    public bool IsReplacing { get; private set; }

    /// <summary>True if this process has started on a damaged folder.</summary>
    internal bool IsDamaged { get; set; }

    /// <summary>The message that carries the definitions between groups.</summary>
    internal MapUpdate WithMap => new(_context.Identity.Incarnation, _context.Map) { Definitions = Current };

    // With a slot map, changes go to all groups, and heartbeats repair losses in place of statuses.
    private bool HasMap => _context.Map.Lineage != 0;

    /// <summary>Stores users, all or none. Empty rules delete one. Returns null, or an error line.</summary>
    public string? PutUsers(params IReadOnlyList<(string Name, string Rules)> changes) =>
        Put(DefinitionKind.User, changes);

    /// <summary>Stores settings, all or none. A null value removes one. Returns null, or an error line.</summary>
    public string? PutSettings(IEnumerable<(string Name, string? Value)> changes) =>
        Put(DefinitionKind.Setting, [.. changes.Select(static c => (c.Name, c.Value is null ? "" : "=" + c.Value))]);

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
        // A peer's index may arrive before the news that the protocol is active.
        if (_context.ActiveProtocol < ProtocolVersion.LastingFaults && !Current.HasIndexes)
            return $"ERR indexes need protocol {ProtocolVersion.LastingFaults}; upgrade all nodes first";
        return PutWithin(
            DefinitionKind.Index, "indexes", DefinitionSet.MaxIndexes, DefinitionSet.MaxIndexBytes, changes);
    }

    /// <summary>Sends the definitions to a peer whose hash differs.</summary>
    internal void Answer(ReplicaStatus theirs)
    {
        IsConfirmed |= IsDamaged && theirs.Ready && theirs.Users == Current.Hash
            && theirs.Generation == _peers.Registry.Generation;
        if (theirs.Users != Current.Hash && _context.Stage.IsComplete && !HasMap)
            _context.Outbox.SendAtOnce(theirs.Replica, new UsersUpdate(_context.Identity.Incarnation, Current));
    }

    /// <summary>Merges a peer's definitions, or takes them if this replica is joining.</summary>
    internal void OnUpdate(UsersUpdate update)
    {
        // The sender has no slot map, so its definitions may be from another cluster.
        if (HasMap && _context.Stage.IsComplete)
            return;
        // The set-aside backup needs this replica's own libraries.
        if (_context.Stage.IsSettingAside)
            return;
        // A returning replica makes no such backup, also if its writes are not merged.
        var keepsOwn = _context.Stage is { IsComplete: true } or { HasUnmergedWrites: true } or { IsRestOnPeers: true };
        if (_peers.Find(update.Replica) is { } peer && !_peers.HasDivergentHistory(peer))
            Set(keepsOwn ? Current.Merge(Accepted(update)) : update.Definitions);
    }

    /// <summary>Merges the definitions of another node of this cluster.</summary>
    internal void Merge(DefinitionSet theirs) => Set(Current.Merge(theirs));

    /// <summary>Until <see cref="EndDraft"/>, changes are neither logged, sent nor reported.</summary>
    internal void BeginDraft() => _drafted = Current;

    /// <summary>Undoes the draft's changes, and returns them; null for none.</summary>
    internal DefinitionSet? EndDraft()
    {
        (var drafted, _drafted) = (_drafted, null);
        return drafted == Current ? null : drafted?.ChangesSince(Current);
    }

    /// <summary>Applies the changes of a committed draft. The leader also sends them, for the other groups.</summary>
    internal void Commit(DefinitionSet changes, bool isLeader)
    {
        if (isLeader)
            Publish(Current.Merge(changes));
        else
            Merge(changes);
    }

    /// <summary>Lets the peers' indexes return, because the flush that dropped them will not be merged.</summary>
    internal void RevokeIndexDrops() => Set(Current.WithoutIndexDrops());

    /// <summary>Discards this node's definitions for those of the cluster that it joins.</summary>
    internal void Replace(DefinitionSet theirs)
    {
        IsReplacing = true;
        Set(theirs);
        IsReplacing = false;
    }

    /// <summary>Restores the definitions from the log.</summary>
    internal void Restore(DefinitionSet definitions)
    {
        Current = definitions;
        Changed?.Invoke();
    }

    // A forgotten replica's drops may belong to a flush. It sends those that it keeps once it has registered again.
    private DefinitionSet Accepted(UsersUpdate update) =>
        _peers.Registry.IsCurrent(update.Replica) ? update.Definitions : update.Definitions.WithoutIndexDrops();

    private string? PutWithin(
        DefinitionKind kind, string noun, int maxCount, int maxBytes, IReadOnlyList<(string Name, string Text)> changes)
    {
        var next = Current.With(kind, _context.NowMs, changes);
        var bytes = next.BytesOf(kind);

        // Leaves room in a message for what other nodes accept at the same time.
        var roomBytes = _context.Settings.LongestMessageBytes - (next.Bytes.Length - bytes);
        maxBytes = Math.Min(maxBytes, roomBytes / 4);
        if (changes.Any(static change => change.Text.Length > 0)
            && (bytes > maxBytes || next.Live(kind).Skip(maxCount).Any()))
            return $"ERR too many {noun}: the limit is {maxCount}, with {maxBytes} bytes in all";
        Publish(next);
        return null;
    }

    private string? Put(DefinitionKind kind, IReadOnlyList<(string Name, string Text)> changes)
    {
        var next = Current;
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
        Publish(next);
        return null;
    }

    // One transaction may make thousands of changes, so the outbox keeps only the newest set.
    private void Publish(DefinitionSet next)
    {
        if (next.Hash == Current.Hash)
            return;
        if (_drafted is not null)
        {
            _drafted = next;
            return;
        }
        Set(next, isOwnChange: true);
        var update = new UsersUpdate(_context.Identity.Incarnation, Current);
        if (HasMap)
            _context.Outbox.Supersede(
                EffectKind.Announce, WithMap, old => old is MapUpdate sent && ReferenceEquals(sent.Map, _context.Map));
        else if (_peers.HasMembers)
            _context.Outbox.Supersede(EffectKind.Broadcast, update, static old => old is UsersUpdate);
    }

    private void Set(DefinitionSet definitions, bool isOwnChange = false)
    {
        if (definitions.Hash == Current.Hash)
            return;
        Current = definitions;
        // Logged in this turn, so that the client's reply waits for the disk as a write's does.
        var item = new UsersItem(definitions.Bytes);
        if (!isOwnChange || !_context.Outbox.TryReplaceDefinitions(item))
            _context.Outbox.PersistNow(item);
        Changed?.Invoke();
    }
}
