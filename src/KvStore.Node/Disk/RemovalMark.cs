namespace KvStore.Node.Disk;

/// <summary>
/// The file that closes the folder of a removed node. Without it, a supervisor that restarts the process would add a
/// voter, which then disappears when the operator scales down. Only its presence counts.
/// </summary>
internal static class RemovalMark
{
    private const string Name = "removed";

    /// <summary>Writes and syncs the file. Returns null, or why it could not.</summary>
    public static string? Write(FileDisk disk)
    {
        try
        {
            disk.WriteAtomically(Name, "This node was removed from its cluster, which has all of its writes.\n"u8);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"cannot write {disk.PathOf(Name)}: {error.Message}";
        }
    }

    public static void ThrowIfIn(string folder)
    {
        if (File.Exists(Path.Combine(folder, Name)))
        {
            throw new DataFolderException(
                $"The data folder {folder} belongs to a node that was removed from its cluster: "
                + "to add the node again, move the folder aside, and start it with an empty folder and a seed.");
        }
    }
}
