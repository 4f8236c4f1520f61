using KvStore.Core.Replication.Messages;
using KvStore.Hosting.Configuration;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Local;

/// <summary>How <c>local</c> divides its nodes into groups: the first nodes are g1, the next g2, and so on.</summary>
/// <param name="arguments">The command line.</param>
/// <param name="settings">The settings that the user chose for all nodes.</param>
internal sealed class LocalGroups(LocalArguments arguments, NodeSettings settings)
{
    /// <summary>True if the user has set <c>kv.replication-factor</c>, so that the nodes choose their groups.</summary>
    public bool ArePlaced =>
        arguments.Groups == 1 && !settings.NamesGroup && settings.Replica.Group.ReplicationFactor > 0;

    /// <summary>The number of nodes in a group.</summary>
    public int Size => ArePlaced
        ? Math.Min(settings.Replica.Group.ReplicationFactor, arguments.Nodes)
        : arguments.Nodes / arguments.Groups;

    /// <summary>The settings of every node, which the user's own override.</summary>
    public IEnumerable<string> Defaults
    {
        get
        {
            // One that is started again while it hears none of the others is no majority.
            yield return $"kv.consistency.voters={Size}";
            // The first group would wait for spares that never come.
            if (ArePlaced && !new Voters(settings.Replica.Group.ReplicationFactor).IsMajority(arguments.Nodes))
                yield return "kv.cluster.wait-for-majority=off";
        }
    }

    /// <summary>The nodes that are left over when all groups are full.</summary>
    public int Spares => arguments.Nodes % Size;

    /// <summary>True if there are several groups, and they get their slots without an operator.</summary>
    public bool AreBalanced => arguments.Nodes >= 2 * Size
        && settings.Replica.Group.RebalancesAutomatically
        && Math.Max(settings.Replica.Group.ReplicationFactor, settings.Replica.LeastVoters) <= Size;

    /// <summary>The <c>--group</c> of a node; null for none.</summary>
    public string? GroupOf(int index) => arguments.Groups == 1 ? null : $"g{(index / Size) + 1}";

    /// <summary>Checks the data folders before any node starts, so that a mistake changes none of them.</summary>
    /// <returns>A note about groups that have data here and are not started; null if there are none.</returns>
    /// <exception cref="DataFolderException">A node's folder belongs to another group.</exception>
    /// <exception cref="NodeSettingsException">The settings name one group for all nodes.</exception>
    public string? Check(string folder)
    {
        if (arguments.Groups > 1 && settings.NamesGroup)
            throw new NodeSettingsException("--groups names the groups itself; do not set kv.group with it.");
        if (ArePlaced || settings.Durability is null)
            return null;
        string[] planned =
            [.. Enumerable.Range(0, arguments.Nodes).Select(i => GroupOf(i) ?? NodeGroup.Choose(settings, null))];
        var idle = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < LocalArguments.MaxNodes; i++)
        {
            if (StoredGroup(Path.Combine(folder, $"n{i + 1}")) is not { } stored)
                continue;
            if (i < planned.Length && stored != planned[i])
            {
                throw new DataFolderException(
                    $"The data of n{i + 1} in {folder} belongs to group {stored}, but this command would put it into {planned[i]}: use the node count and --groups of the last start, or another folder (--set kv.data-folder=PATH).");
            }
            if (!planned.Contains(stored, StringComparer.Ordinal))
                idle.Add(stored);
        }
        return idle.Count == 0
            ? null
            : $"this folder has nodes of {string.Join(", ", idle)}, which are not started: their keys are unavailable";
    }

    private static string? StoredGroup(string folder)
    {
        try
        {
            return FolderIdentity.Find(folder)?.Group;
        }
        catch (DataFolderException)
        {
            // The node reports it, if it is started.
            return null;
        }
    }
}
