using System.Collections.Immutable;

namespace KvStore.Actors.Remoting;

/// <summary>
/// Which incarnation is at each address, and which are dead. Any thread.
/// </summary>
/// <remarks>
/// Two numbers name an incarnation. The handshake's says which process it is; the membership's says which of its
/// memberships, for a process that was downed lives on, and joins again under a new one. So a removal from the cluster
/// never locks a process out:
/// <list type="bullet">
/// <item>A process is dead for certain when another answers at its address. From then on its number is refused. A node
/// that merely calls under an address may be a second one with the same configuration, or lie; the node that answers
/// when the address is dialled is there. So a call is only remembered, and decides nothing.</item>
/// <item>A member that was removed is quarantined: what its actors say is dropped until it is a member again, or
/// another process has come. What the engine itself says on its behalf passes, or it could not ask to join.</item>
/// <item>Where only members are heard, a node at whose address no member is known is a stranger.</item>
/// </list>
/// </remarks>
internal sealed class Incarnations
{
    /// <summary>Far more nodes than a cluster has; those that are no members go first.</summary>
    private const int MaxAddresses = 4096;

    /// <summary>
    /// Dead numbers kept for an address: more restarts than happen while an old process could still be talking.
    /// </summary>
    private const int MaxDead = 16;

    /// <summary>Memberships of one address at once: two are an accident.</summary>
    private const int MaxMembers = 4;

    /// <summary>Callers that contradict each other, remembered until the address is dialled.</summary>
    private const int MaxCallers = 16;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<Address, Known> _known = [];

    // Replaced under the lock, read without it for every frame: null as long as there is nothing to refuse.
    private volatile ImmutableDictionary<Address, Known>? _suspect;

    // The same; null as long as everybody is heard.
    private volatile ImmutableHashSet<Address>? _members;

    /// <summary>What a peer may do here.</summary>
    internal enum Standing
    {
        Welcome,

        /// <summary>Removed from the cluster: only the engine's own messages pass.</summary>
        Quarantined,

        /// <summary>No member is at its address: only what it takes to become one passes.</summary>
        Stranger,

        /// <summary>Another process has taken its address.</summary>
        Dead,
    }

    /// <summary>False as long as no node is heard, since no member is known.</summary>
    internal bool HasMembers => _members is not { IsEmpty: true };

    /// <summary>From now on those that are no members are strangers.</summary>
    internal void HearOnlyMembers()
    {
        lock (_gate)
            _members = [.. _known.Where(static each => !each.Value.Members.IsEmpty).Select(static each => each.Key)];
    }

    /// <summary>
    /// A peer has called under an address. True when another answered there before: one of the two is not what it says.
    /// </summary>
    internal bool OnCalled(PeerIdentity peer)
    {
        lock (_gate)
        {
            // Nothing is kept of an address that was never dialled: strangers may claim as many as they like.
            if (!_known.TryGetValue(peer.Address, out var known)
                || known.Process is null
                || known.Process == peer.Uid
                || known.Dead.Contains(peer.Uid))
                return false;
            if (!known.Callers.Contains(peer.Uid))
                Put(peer.Address, known with { Callers = Add(known.Callers, peer.Uid, MaxCallers) });
            return true;
        }
    }

    /// <summary>
    /// A peer has answered at the address that was dialled, so it alone is there. True when another was before.
    /// </summary>
    internal bool OnAnswered(PeerIdentity peer)
    {
        lock (_gate)
        {
            var known = _known.GetValueOrDefault(peer.Address) ?? Known.Nothing;
            var isAnother = known.Process is { } earlier && earlier != peer.Uid;
            if (known.Process == peer.Uid && known.Callers.IsEmpty)
                return false;
            var gone = isAnother ? [known.Process!.Value, .. known.Callers] : known.Callers;
            var dead = gone.Except([peer.Uid, .. known.Dead])
                .Aggregate(known.Dead.Remove(peer.Uid), static (all, uid) => Add(all, uid, MaxDead));
            Put(
                peer.Address,
                new Known(
                    peer.Uid,
                    // Of later memberships only the cluster knows whose they are: this one may have joined already.
                    isAnother ? known.Members.Remove(known.Process!.Value) : known.Members,
                    known.IsGone && known.Process == peer.Uid,
                    dead,
                    []));
            // The removal of one that is gone was announced already.
            return isAnother && !known.IsGone;
        }
    }

    /// <summary>
    /// The cluster knows a member at that address: its messages pass, although an earlier member there was removed.
    /// </summary>
    internal void OnMember(PeerIdentity node)
    {
        lock (_gate)
        {
            var known = _known.GetValueOrDefault(node.Address) ?? Known.Nothing;
            if (known.Members.Contains(node.Uid) || known.Dead.Contains(node.Uid))
                return;
            Put(node.Address, known with { Members = Add(known.Members, node.Uid, MaxMembers), IsGone = false });
        }
    }

    /// <summary>
    /// The cluster has removed an incarnation. False when its successor is there already, or the removal is known. Two
    /// of one address may be members at once: a process that was started twice while it was away, and asked two others
    /// to let it in.
    /// </summary>
    internal bool OnRemoved(PeerIdentity node)
    {
        lock (_gate)
        {
            var known = _known.GetValueOrDefault(node.Address) ?? Known.Nothing;
            var isMember = known.Members.Contains(node.Uid);
            if (known.IsGone || (!isMember && (known.Members.Count > 0 || (known.Process ?? node.Uid) != node.Uid)))
                return false;
            var members = known.Members.Remove(node.Uid);
            Put(node.Address, known with { Members = members, IsGone = members.IsEmpty });
            return members.IsEmpty;
        }
    }

    internal Standing StandingOf(PeerIdentity peer)
    {
        if (_suspect is { } suspect && suspect.TryGetValue(peer.Address, out var known))
        {
            if (known.Dead.Contains(peer.Uid))
                return Standing.Dead;
            if (known.IsGone)
                return Standing.Quarantined;
        }
        return _members is { } members && !members.Contains(peer.Address) ? Standing.Stranger : Standing.Welcome;
    }

    private static ImmutableList<int> Add(ImmutableList<int> uids, int uid, int max) =>
        (uids.Count < max ? uids : uids.RemoveAt(0)).Add(uid);

    private void Put(Address address, Known known)
    {
        if (_known.Count >= MaxAddresses && !_known.ContainsKey(address))
        {
            var (forgotten, _) = _known.FirstOrDefault(static each => each.Value.Members.IsEmpty, _known.GetAt(0));
            Show(forgotten, Known.Nothing);
            _known.Remove(forgotten);
        }
        _known[address] = known;
        Show(address, known);
    }

    private void Show(Address address, Known known)
    {
        var suspect = _suspect ?? ImmutableDictionary<Address, Known>.Empty;
        suspect = known.IsGone || known.Dead.Count > 0 ? suspect.SetItem(address, known) : suspect.Remove(address);
        _suspect = suspect.IsEmpty ? null : suspect;
        if (_members is { } members)
            _members = known.Members.IsEmpty ? members.Remove(address) : members.Add(address);
    }

    /// <summary>
    /// What is known of an address: the process that answered there, its memberships, whether those were removed, the
    /// processes before it, and who has called since.
    /// </summary>
    private sealed record Known(
        int? Process, ImmutableList<int> Members, bool IsGone, ImmutableList<int> Dead, ImmutableList<int> Callers)
    {
        internal static readonly Known Nothing = new(null, [], IsGone: false, [], []);
    }
}
