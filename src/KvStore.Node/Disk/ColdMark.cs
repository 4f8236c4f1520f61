using KvStore.Core.Replication;

namespace KvStore.Node.Disk;

/// <summary>
/// The file that marks a folder which was last used with <c>kv.limits.values-in-memory</c>, and so may have more data
/// than the machine has memory. Only its presence counts. A folder without it is loaded whatever its size.
/// </summary>
internal static class ColdMark
{
    public const string Name = "cold-values";

    /// <summary>A node that was stopped at its ceiling is above it by some tombstones and replicated writes.</summary>
    private const int SlackPart = 16;

    public static bool IsIn(FileDisk disk) => File.Exists(disk.PathOf(Name));

    /// <summary>Writes or deletes the file after a recovery. Returns false if it could not.</summary>
    public static bool TrySet(FileDisk disk, bool isPresent)
    {
        try
        {
            if (isPresent && !IsIn(disk))
                disk.WriteAtomically(Name, "This folder was used with kv.limits.values-in-memory.\n"u8);
            else if (!isPresent && IsIn(disk))
                File.Delete(disk.PathOf(Name));
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Ends a recovery before the system would kill the process.</summary>
    /// <exception cref="DataFolderException">The data that was loaded exceeds the machine's capacity.</exception>
    public static void ThrowIfFull(FileDisk disk, Replica replica)
    {
        var capacity = replica.Administration.Settings.CapacityBytes;
        if (capacity == 0 || replica.Data.MemoryBytes <= capacity + (capacity / SlackPart))
            return;
        throw new DataFolderException(
            $"The data in {disk.Folder} does not fit in the {capacity >> 20} MiB that this machine has room for: "
            + $"{(replica.Cold.LimitBytes == 0 ? "set" : "lower")} kv.limits.values-in-memory, or add memory. "
            + $"To load it regardless, delete the file '{Name}' there.");
    }
}
