using KvStore.Client;

namespace KvStore.Backup;

/// <summary>Reads the replies of the commands that copy function libraries.</summary>
public static class LibraryReplies
{
    /// <summary>The code of each library in a reply to <c>FUNCTION LIST WITHCODE</c>.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> CodeIn(Reply list) =>
        list.Items.Select(static library => library.Find("library_code")?.Bytes
            ?? throw new InvalidReplyException("the node listed a library without its code"));

    /// <summary>Whether <c>FUNCTION LOAD</c> was refused because a library has that name.</summary>
    public static bool SaysExists(Reply loaded) =>
        loaded.IsError && loaded.ToString().StartsWith("ERR Library '", StringComparison.Ordinal);
}
