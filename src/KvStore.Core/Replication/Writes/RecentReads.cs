using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// Tells the peers which keys were read here, while they evict. A replica evicts for all, and would otherwise choose
/// the keys that only its peers' clients use.
/// </summary>
internal sealed class RecentReads(ReplicaContext context, Peers peers, Keyspace keyspace)
{
    /// <summary>The most that a tick reports: about a thousand keys. Those read often are in some report.</summary>
    private const int MaxBytes = 32 * 1024;

    private readonly HashSet<byte[]> _keys = new(BytesComparer.Instance);
    private int _bytes;

    public void Tick(bool isLimited)
    {
        if (_keys.Count > 0)
        {
            context.Outbox.BroadcastAtOnce(new KeysRead([.. _keys]));
            _keys.Clear();
        }
        _bytes = 0;

        var evicts = isLimited
            && context.Settings.Eviction.Order() is EvictionOrder.LeastRecent or EvictionOrder.LeastFrequent;
        keyspace.FirstUse = evicts && peers.HasMembers ? keyspace.FirstUse ?? Add : null;
    }

    public void Receive(KeysRead read)
    {
        foreach (var key in read.Keys)
            keyspace.Touch(key);
    }

    /// <summary>Leaves a key out of the next report.</summary>
    public void Withdraw(byte[] key) => _keys.Remove(key);

    private void Add(ReadOnlySpan<byte> key)
    {
        var sizeBytes = sizeof(int) + key.Length;
        if (_bytes + sizeBytes > Math.Min(MaxBytes, context.Settings.MessageBytes))
            return;
        _keys.Add(key.ToArray());
        _bytes += sizeBytes;
    }
}
