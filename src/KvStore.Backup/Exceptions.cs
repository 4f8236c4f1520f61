using KvStore.Client;

namespace KvStore.Backup;

/// <summary>A file cannot be read, or a node does not accept its entries. The message is for the user.</summary>
public class BackupException(string message) : Exception(message)
{
    /// <summary>Why a value that has no parts, such as a document, cannot be copied.</summary>
    internal const string LongValue = "too little free memory to copy the longest value, which takes about five times "
        + "its size; give the node more memory, or divide the value";

    /// <summary>One line that tells why a backup inside a node has failed.</summary>
    public static string CauseOf(Exception error) =>
        error is OutOfMemoryException ? $"this node has {LongValue}" : error.Message.ReplaceLineEndings(" ");
}

/// <summary>A reply is not what a node of this release sends. The message is for the user.</summary>
public sealed class InvalidReplyException(string message) : Exception(message);

/// <summary>A node that a backup was reading is unavailable. Another attempt may succeed.</summary>
public sealed class BackupInterruptedException(string message) : Exception(message);

/// <summary>A node has answered a backup's command with an error.</summary>
public sealed class BackupRefusedException(Reply reply) : Exception(reply.ToString())
{
    /// <summary>The error.</summary>
    public Reply Reply { get; } = reply;

    internal bool IsTemporary => Begins("TRYAGAIN");

    internal bool LacksMemory => Begins("OOM") || Begins("ERR reply exceeds the free memory");

    internal static Reply ThrowIfError(Reply reply) => reply.IsError ? throw new BackupRefusedException(reply) : reply;

    private bool Begins(string text) => Message.StartsWith(text, StringComparison.Ordinal);
}
