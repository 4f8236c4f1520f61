using KvStore.Commands.Values;
using KvStore.Core;
using KvStore.Core.Memory;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>The number of subscribers that each reachable peer has, by channel, pattern and shard channel.</summary>
/// <param name="maxBytes">The memory for one peer's names. Names beyond it are not counted.</param>
public sealed class PeerSubscriptions(long maxBytes = PeerSubscriptions.MaxPeerBytes)
{
    /// <summary>Room for about two million channels of one peer.</summary>
    public const long MaxPeerBytes = 256 << 20;

    /// <summary>The memory of a name beside its bytes, roughly.</summary>
    private const int EntryBytes = 64;

    private readonly Dictionary<IncarnationId, Table> _peers = [];

    /// <summary>Stores a peer's count for a name; 0 removes the name.</summary>
    public void Set(IncarnationId peer, SubscriptionKind kind, byte[] name, int count)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!_peers.TryGetValue(peer, out var table))
            _peers.Add(peer, table = new Table());
        var sizeBytes = name.Length + EntryBytes;
        if (table[kind].Remove(name))
            table.SizeBytes -= sizeBytes;
        if (count == 0 || table.SizeBytes + sizeBytes > maxBytes)
            return;
        table[kind].Add(name, count);
        table.SizeBytes += sizeBytes;
    }

    /// <summary>Drops all counts of a peer.</summary>
    public void Forget(IncarnationId peer) => _peers.Remove(peer);

    /// <summary>The names that have subscribers, once for each peer.</summary>
    public IEnumerable<byte[]> Names(SubscriptionKind kind) => _peers.Values.SelectMany(table => table[kind].Keys);

    /// <summary>How many connections on peers have subscribed to a name.</summary>
    public long CountSubscribers(SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        long total = 0;
        foreach (var table in _peers.Values)
        {
            if (table[kind].GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var count))
                total += count;
        }
        return total;
    }

    /// <summary>How many subscriptions on peers a message to the channel reaches.</summary>
    public long CountReceivers(bool isSharded, ReadOnlySpan<byte> channel)
    {
        if (isSharded)
            return CountSubscribers(SubscriptionKind.ShardChannel, channel);
        var total = CountSubscribers(SubscriptionKind.Channel, channel);
        foreach (var table in _peers.Values)
        {
            foreach (var (pattern, count) in table[SubscriptionKind.Pattern])
            {
                if (GlobPattern.IsMatch(pattern, channel))
                    total += count;
            }
        }
        return total;
    }

    /// <summary>Whether a message to the channel reaches a subscriber on one peer.</summary>
    public bool HasReceiver(IncarnationId peer, bool isSharded, ReadOnlySpan<byte> channel)
    {
        if (!_peers.TryGetValue(peer, out var table))
            return false;
        var names = table[isSharded ? SubscriptionKind.ShardChannel : SubscriptionKind.Channel];
        if (names.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(channel))
            return true;
        if (isSharded)
            return false;
        foreach (var pattern in table[SubscriptionKind.Pattern].Keys)
        {
            if (GlobPattern.IsMatch(pattern, channel))
                return true;
        }
        return false;
    }

    /// <summary>Whether a peer has any subscriber.</summary>
    public bool HasAny(IncarnationId peer) => _peers.TryGetValue(peer, out var table) && table.SizeBytes > 0;

    private sealed class Table
    {
        private readonly Dictionary<byte[], int>[] _kinds =
            [new(BytesComparer.Instance), new(BytesComparer.Instance), new(BytesComparer.Instance)];

        public long SizeBytes { get; set; }

        public Dictionary<byte[], int> this[SubscriptionKind kind] => _kinds[(int)kind];
    }
}
