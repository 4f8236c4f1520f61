namespace KvStore.Core.Storage;

/// <summary>Receives the keys of a database from a walk. It must not change the keyspace meanwhile.</summary>
public interface IKeyVisitor
{
    /// <summary>Called once for each key that clients see, as they gave it; the span is good during the call.</summary>
    /// <param name="key">The key.</param>
    /// <param name="type">Its type.</param>
    void Visit(ReadOnlySpan<byte> key, KeyType type);
}
