namespace KvStore.Backup;

/// <summary>A file cannot be read, or a node does not accept its entries. The message is for the user.</summary>
public sealed class BackupException(string message) : Exception(message);

/// <summary>A reply is not what a node of this release sends. The message is for the user.</summary>
public sealed class InvalidReplyException(string message) : Exception(message);
