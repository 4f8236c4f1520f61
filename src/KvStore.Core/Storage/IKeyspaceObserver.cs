namespace KvStore.Core.Storage;

/// <summary>
/// Is told of every change of a keyspace as it happens, whether a client, a peer, a repair or the log brought it. It
/// must not change the keyspace, and what it is given is valid during the call. Keys are storage keys
/// (<see cref="StorageKey"/>).
/// </summary>
public interface IKeyspaceObserver
{
    /// <summary>A key has another entry now: a value or a deletion.</summary>
    void OnChanged(ReadOnlySpan<byte> key, in EntryView entry);

    /// <summary>The value of a key was found to have expired.</summary>
    void OnExpired(ReadOnlySpan<byte> key);

    /// <summary>Any entry may be gone: after FLUSHALL, a rebuild, or the removal of corrupt records.</summary>
    void OnFlushed();
}
