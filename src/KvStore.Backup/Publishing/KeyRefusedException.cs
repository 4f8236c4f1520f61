using KvStore.Client;

namespace KvStore.Backup.Publishing;

/// <summary>The node has answered the write of a key with an error.</summary>
/// <param name="name">The storage key.</param>
/// <param name="reply">The error.</param>
public sealed class KeyRefusedException(byte[] name, Reply reply)
    : BackupException($"the node refused the key {RestorePlan.Shown(name)}: {reply}")
{
    /// <summary>The storage key.</summary>
    public byte[] Name { get; } = name;

    /// <summary>The error.</summary>
    public Reply Reply { get; } = reply;
}
