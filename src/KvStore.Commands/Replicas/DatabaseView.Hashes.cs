using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Commands.Replicas;

/// <content>Hashes: a field is an entry, which names its hash.</content>
internal sealed partial class DatabaseView : IHashes
{
    /// <inheritdoc/>
    int IHashes.Count(ReadOnlySpan<byte> key)
    {
        var count = data.CountFields(Name(key), out var expiring);
        if (expiring > 0)
        {
            var counter = new Counter();
            data.VisitFields(Name(key), ref counter);
            count = counter.Count;
        }
        if (count == 0)
            ThrowIfString(key);
        return count;
    }

    /// <inheritdoc/>
    bool IHashes.TryGet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, out EntryView entry)
    {
        if (data.TryGet(Name(StorageKeyKind.Field, key, field), out entry))
            return true;
        ThrowIfString(key);
        return false;
    }

    /// <inheritdoc/>
    bool IHashes.Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value)
    {
        if (data.TryGet(Name(StorageKeyKind.Field, key, field), out var entry))
        {
            data.Set(Name(StorageKeyKind.Field, key, field), value, entry.ExpiresAtMs);
            return false;
        }
        ThrowIfString(key);
        var expiresAtMs = data.ExpiryOfHash(Name(key));
        data.Set(Name(StorageKeyKind.Field, key, field), value, expiresAtMs);
        return true;
    }

    /// <inheritdoc/>
    bool IHashes.Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field)
    {
        if (data.Delete(Name(StorageKeyKind.Field, key, field)))
            return true;
        ThrowIfString(key);
        return false;
    }

    /// <inheritdoc/>
    void IHashes.Visit<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
    {
        ThrowIfString(key);
        data.VisitFields(Name(key), ref visitor);
    }

    private void ThrowIfString(ReadOnlySpan<byte> key)
    {
        if (data.TryGet(Name(key), out _))
            throw new WrongTypeException();
    }

    private struct Counter : IEntryVisitor
    {
        public int Count { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Count++;
    }
}
