using System.Text;

namespace KvStore.Core.Replication.Metadata;

/// <summary>
/// The users, one with the others': every status carries a hash of them, and where two differ, those who have complete
/// contents send theirs. One that has none, or has given them up, takes over the users of the cluster as it does the
/// keys, and its own are gone: a node that comes from another cluster brings no user in.
/// </summary>
internal sealed class ReplicatedUsers(ReplicaContext context, Peers peers)
{
    public UserRegistry Registry
    {
        get;
        private set => (field, context.UsersHash) = (value, value.Hash);
    } = UserRegistry.Empty;

    /// <summary>Is called when they have changed.</summary>
    public Action? Changed { get; set; }

    /// <summary>Is called likewise, for the settings that the registry carries.</summary>
    public Action? SettingsChanged { get; set; }

    /// <summary>Sends a change to all groups. Set once there is a slot map; heartbeats then repair losses.</summary>
    public Action? Announce { get; set; }

    /// <inheritdoc cref="Administration.IsReplacingUsers"/>
    public bool IsReplacing { get; private set; }

    /// <inheritdoc cref="Administration.PutUsers"/>
    public string? Put(IReadOnlyList<(string Name, string Rules)> changes)
    {
        var next = Registry;
        foreach (var (name, rules) in changes)
        {
            if (name.Length == 0 || Encoding.UTF8.GetByteCount(name) > UserRegistry.MaxNameBytes)
                return $"ERR a user name must be 1 to {UserRegistry.MaxNameBytes} bytes";
            if (Encoding.UTF8.GetByteCount(rules) > UserRegistry.MaxRulesBytes)
                return $"ERR a user's rules must not exceed {UserRegistry.MaxRulesBytes} bytes";
            next = next.With(name, rules, context.NowMs);
        }
        if (changes.Any(static change => change.Rules.Length > 0)
            && (next.Bytes.Length - next.LibraryBytes > UserRegistry.MaxBytes
                || next.Bytes.Length > context.Settings.LongestMessageBytes))
            return "ERR too many users: all users and their rules must fit in one message between nodes";
        Publish(next);
        return null;
    }

    /// <inheritdoc cref="Administration.PutLibraries"/>
    public string? PutLibraries(IReadOnlyList<(string Name, string Code)> changes)
    {
        var next = Registry.WithLibraries(changes, context.NowMs);
        // Leaves room in a message for the libraries that other nodes accept at the same time.
        var roomBytes = context.Settings.LongestMessageBytes - (next.Bytes.Length - next.LibraryBytes);
        var maxBytes = Math.Min(UserRegistry.MaxLibraryBytes, roomBytes / 4);
        if (changes.Any(static change => change.Code.Length > 0)
            && (next.LibraryBytes > maxBytes || next.Libraries.Skip(UserRegistry.MaxLibraries).Any()))
            return $"ERR too many libraries: the limit is {UserRegistry.MaxLibraries}, with {maxBytes} bytes in all";
        Publish(next);
        return null;
    }

    /// <summary>Sends the users to a replica that knows others.</summary>
    public void Answer(ReplicaStatus theirs)
    {
        if (theirs.Users != Registry.Hash && context.Stage.IsComplete && Announce is null)
            context.Outbox.SendAtOnce(theirs.Replica, new UsersUpdate(context.Identity.Incarnation, Registry));
    }

    /// <summary>Takes in what a peer knows.</summary>
    public void OnUpdate(UsersUpdate update)
    {
        // The sender has no slot map, so its users may be from another cluster.
        if (Announce is not null && context.Stage.IsComplete)
            return;
        // The set-aside backup needs this replica's own libraries.
        if (context.Stage.HasUnsavedContents)
            return;
        var keepsOwn = context.Stage.IsComplete || context.Stage.HasUnmergedWrites;
        if (peers.Find(update.Replica) is { } peer && !peers.HasDivergentHistory(peer))
            Set(keepsOwn ? Registry.Merge(update.Registry) : update.Registry);
    }

    /// <summary>Merges the users of another node of this cluster.</summary>
    public void Merge(UserRegistry theirs) => Set(Registry.Merge(theirs));

    /// <summary>Discards this node's users for those of the cluster that it joins.</summary>
    public void Replace(UserRegistry theirs)
    {
        IsReplacing = true;
        Set(theirs);
        IsReplacing = false;
    }

    /// <summary>Takes back what an earlier process knew last.</summary>
    public void Restore(UserRegistry registry)
    {
        Registry = registry;
        Changed?.Invoke();
        SettingsChanged?.Invoke();
    }

    // One transaction may make thousands of changes, so the outbox keeps only the newest registry.
    private void Publish(UserRegistry next)
    {
        if (next.Hash == Registry.Hash)
            return;
        Set(next, isOwnChange: true);
        var update = new UsersUpdate(context.Identity.Incarnation, Registry);
        if (Announce is not null)
            Announce();
        else if (peers.HasMembers)
            context.Outbox.Supersede(EffectKind.Broadcast, update, static old => old is UsersUpdate);
    }

    private void Set(UserRegistry registry, bool isOwnChange = false)
    {
        if (registry.Hash == Registry.Hash)
            return;
        Registry = registry;
        // In this turn: a client that is told so waits for it as for a write.
        var item = new UsersItem(registry.Bytes);
        if (!isOwnChange || !context.Outbox.TryReplaceUsers(item))
            context.Log.PersistNow(item);
        Changed?.Invoke();
        SettingsChanged?.Invoke();
    }
}
