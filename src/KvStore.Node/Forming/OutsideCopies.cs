using KvStore.Node.Healing;

namespace KvStore.Node.Forming;

/// <summary>
/// The seeds and last members that have reported data, and have not joined this node since. Silence does not remove
/// one, since it may only be cut off. Pure.
/// </summary>
internal sealed class OutsideCopies
{
    private readonly HashSet<Address> _awaited = [];
    private readonly HashSet<Address> _inGroup = [];
    private readonly HashSet<Address> _applicants = [];

    /// <summary>A node beside which a new database would be a second one; null if there is none.</summary>
    public Address? Awaited => _awaited.FirstOrDefault();

    public bool IsEmpty => _awaited.Count == 0 && _applicants.Count == 0;

    /// <summary>Whether that node was looking for a cluster.</summary>
    public bool HasApplied(Address node) => _applicants.Contains(node);

    public void OnSighting(Address from, ClusterPicture picture)
    {
        if (picture.Replicas.Count > 0)
        {
            _awaited.Add(from);
            if (picture.Members.Count == 0)
                _applicants.Add(from);
        }
        else if (picture.Members.Count == 0)
        {
            Remove(from);
        }
    }

    /// <summary>A member serves the data that this node has yet to load.</summary>
    public void OnDonor(Address node) => _awaited.Add(node);

    /// <summary>These members are in this node's group.</summary>
    public void OnPeers(IEnumerable<Address> members)
    {
        _inGroup.UnionWith(members);
        _inGroup.IntersectWith(_awaited);
    }

    /// <summary>That node has lost its data, or the replica hears it as a member.</summary>
    public void Remove(Address node)
    {
        _awaited.Remove(node);
        _applicants.Remove(node);
    }

    /// <summary>With discovery, a node whose address has left the name does not return there.</summary>
    public void KeepOnly(IEnumerable<Address> resolved) => _awaited.IntersectWith(resolved);

    /// <summary>This node's group serves in its cluster.</summary>
    public void OnDatabase() => _awaited.Clear();

    /// <summary>Only other groups do, and they have none of this group's data.</summary>
    public void OnOtherGroup() => _awaited.IntersectWith(_inGroup);
}
