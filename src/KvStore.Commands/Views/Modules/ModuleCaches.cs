using KvStore.Core.Replication;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Modules;

/// <summary>
/// Keeps the caches that modules derive from one store's keys, and tells them what they need to stay correct. Used on
/// the store's turn.
/// </summary>
internal sealed class ModuleCaches(Replica replica)
{
    private readonly Dictionary<Type, object> _caches = [];
    private byte[] _name = [];

    public ChangeFeed Changes => replica.Changes;

    /// <summary>False while the keys show writes that may be undone. The feed does not report an undoing.</summary>
    public bool IsCommitted => replica.Scope is { HasUncommittedWrites: false, IsDrafting: false };

    /// <summary>The keys that a scan shows. The feed also reports those that are moving in or out.</summary>
    public KeyRegion Owned => replica.Groups.Owned;

    /// <summary>By how much the caches may still grow.</summary>
    public long RoomBytes => Memory.RoomForCaches(replica.Data.MemoryBytes);

    private DerivedMemory Memory => replica.Data.Writes.Derived;

    /// <summary>The cache of a type, which is created at its first use.</summary>
    public T Get<T>(Func<ModuleCaches, T> create)
        where T : class
    {
        if (!_caches.TryGetValue(typeof(T), out var cache))
            _caches[typeof(T)] = cache = create(this);
        return (T)cache;
    }

    /// <summary>Whether a key is within <see cref="Owned"/>.</summary>
    public bool Owns(int database, ReadOnlySpan<byte> key) =>
        replica.Groups.Owns(new StorageKey(database, key).In(ref _name));

    /// <summary>Counts the growth of a cache, which may be negative, against the node's memory.</summary>
    public void Grow(long bytes) => Memory.CacheBytes += bytes;
}
