using System.Runtime.CompilerServices;

namespace KvStore.Core.Storage;

/// <summary>
/// The slot and hash of the collection that was used last. A command looks its key up for each member.
/// </summary>
internal sealed class RecentKey(ulong seed)
{
    // A longer key is not remembered.
    private readonly byte[] _key = new byte[256];
    private int _length = -1;

    public int Slot { get; private set; }

    public ulong Hash { get; private set; }

    /// <summary>Sets <see cref="Slot"/> and <see cref="Hash"/> for the storage key of a collection.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Use(ReadOnlySpan<byte> key)
    {
        if (key.Length != _length || !key.SequenceEqual(_key.AsSpan(0, key.Length)))
            Remember(key);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Remember(ReadOnlySpan<byte> key)
    {
        (Slot, Hash) = (Storage.Slot.Of(key), StorageKey.Hash(key, seed));
        _length = key.TryCopyTo(_key) ? key.Length : -1;
    }
}
