using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;

namespace KvStore.Node;

/// <summary>Opens and identifies the data folder of a <see cref="StoreNode"/> whose owner has not.</summary>
internal static class NodeFolder
{
    /// <summary>Opens the configured folder. Without one, it logs the reason and returns null.</summary>
    /// <exception cref="DataFolderException">The folder is in use, or can't be created or written.</exception>
    public static FileDisk? Open(NodeSettings settings, string group, ILoggingAdapter log)
    {
        // A spare stores nothing, and its folder stays new until it has a group.
        if (group == SlotMap.SpareGroup)
            return null;
        if (settings.Durability is not { Folder: var folder })
        {
            log.Info("this node keeps its data only in memory: kv.durability is off");
            return null;
        }
        // Programs that configure nothing rely on an empty node at each start, and on running several in one directory.
        if (settings.NamesDurability
            || Path.GetDirectoryName(folder) != Path.GetDirectoryName(new DurabilitySettings().Folder))
            return new FileDisk(folder);
        log.Warning(
            "this node keeps its data only in memory, and loses it when it stops: set kv.data-folder to keep it, "
            + "or kv.durability = off if that is intended");
        return null;
    }

    /// <summary>Returns the identity with the folder's replica id. A new folder takes that of the identity.</summary>
    /// <exception cref="DataFolderException">The folder is unusable, or belongs to another group.</exception>
    public static NodeIdentity Identify(IDisk? disk, NodeIdentity identity, string group)
    {
        if (disk is not FileDisk files || (group == SlotMap.SpareGroup && FolderIdentity.Find(files.Folder) is null))
            return identity;
        var given = identity.ReplicaId == ReplicaId.None ? ReplicaId.Of(identity.Incarnation) : identity.ReplicaId;
        // Up to 0.3.0 the log was written with the given id, even if the folder had another or no identity.
        var writer = WriterOf(files);
        if (writer is not null)
            FolderIdentity.Adopt(files, writer.Value, group);
        var stored = files.Identify(given, group).Replica;
        return identity with { ReplicaId = writer == given ? given : stored };
    }

    private static ReplicaId? WriterOf(FileDisk disk)
    {
        if (disk.Files.FirstOrDefault(static name => LogFormat.TrySegment(name, out _)) is not { } oldest)
            return null;
        try
        {
            using var file = disk.Open(oldest);
            return LogHeader.WriterOf(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Recovery reports it.
            return null;
        }
    }
}
