namespace KvStore.Engine.Membership;

/// <summary>Tells members from strangers, whose messages the store must not get. Any thread.</summary>
internal sealed class MemberAddresses
{
    private volatile Known? _known;

    public bool Contains(Cluster cluster, Address address)
    {
        var (state, known) = (cluster.State, _known);
        if (known is null || !ReferenceEquals(state, known.State))
            _known = known = new(state, [.. state.Members.Select(static member => member.Address)]);
        return known.Addresses.Contains(address);
    }

    private sealed record Known(ClusterEvent.CurrentClusterState State, HashSet<Address> Addresses);
}
