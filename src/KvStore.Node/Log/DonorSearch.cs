using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Log;

/// <summary>Tells from the peers' messages whether one of them serves the database of a damaged folder. Pure.</summary>
/// <param name="folder">The replica id in the folder's identity.</param>
/// <param name="generation">The database in the folder's readable part; 0 if the damage comes before that.</param>
/// <param name="startMs">When the search begins.</param>
internal sealed class DonorSearch(ReplicaId folder, ulong generation, long startMs)
{
    /// <summary>Longer than a cluster takes to remove this node's last process and admit this one.</summary>
    public const long PatienceMs = 45_000;

    private ulong _generation = generation;

    /// <summary>The name of such a peer; null until one is heard.</summary>
    public string? Donor { get; private set; }

    /// <summary>When to give up.</summary>
    public long DeadlineMs { get; private set; } = startMs + PatienceMs;

    public void Hear(PeerMessage message, long nowMs)
    {
        switch (message)
        {
            case RegistryUpdate { Registry: var registry } when _generation == 0 && registry.Find(folder) is not null:
                _generation = registry.Generation;
                break;
            case ReplicaStatus { Ready: true } status when _generation != 0 && status.Generation == _generation:
                Donor = status.Name;
                break;
            // After a power cut, a peer may need longer than that to read its own folder.
            case ReplicaStatus { Ready: false, Complete: true }:
                DeadlineMs = nowMs + PatienceMs;
                break;
            default:
                break;
        }
    }
}
