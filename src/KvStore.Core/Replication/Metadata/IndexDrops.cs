using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Metadata;

// A flush drops the indexes, but the keys belong to one group and the indexes to all. If the flush of a forgotten
// replica is set aside, that replica revokes its drops. They must not have spread by then:
//
// * A node takes no drops from a replica that it knows to be forgotten.
// * Other groups learn that late or never. So a node also withholds its drops from their anti-entropy, for as long as
//   its flush may be set aside. Only the announcement of a drop does not wait for that.

/// <summary>Decides which deletions of indexes may pass between nodes.</summary>
internal sealed class IndexDrops(ReplicaContext context)
{
    /// <summary>Whether a majority may lack this replica's last flush. Written by <see cref="Returns"/>.</summary>
    public bool IsFlushRevocable { get; set; } = true;

    /// <summary>The last flush that may have dropped indexes. They cover only database 0.</summary>
    public static VersionStamp FlushOf(FlushVersions flushes) => flushes.Of(database: 0);

    /// <summary>A forgotten replica sends the drops that it keeps once it has registered again.</summary>
    public bool AreTakenFrom(IncarnationId sender, bool isCurrentElsewhere) =>
        isCurrentElsewhere || context.Registry.IsCurrent(sender);

    /// <summary>The part of this replica's definitions that anti-entropy may send.</summary>
    public DefinitionSet Shareable(DefinitionSet own) =>
        context.Map.Lineage != 0 && IsFlushRevocable ? own.WithoutIndexDrops() : own;
}
