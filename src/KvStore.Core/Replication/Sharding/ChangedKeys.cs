using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>The keys of a region that must be sent again, oldest first, and the size of that work.</summary>
/// <param name="contents">The keys.</param>
/// <param name="region">The region.</param>
/// <param name="deferred">The collections that were sent without their deadline.</param>
/// <param name="largeBytes">A key with this much to send is queued apart from the others.</param>
internal sealed class ChangedKeys(Contents contents, KeyRegion region, DeferredDeadlines deferred, long largeBytes)
    : IChangeListener
{
    /// <summary>A donor gives the move up if the names take more memory, as when the importer is silent.</summary>
    private const long MaxNameBytes = 128L * 1024 * 1024;

    /// <summary>After each so many changed members, sending the whole key may have become cheaper.</summary>
    private const int MembersPerComparison = 1_024;

    private readonly PinTable _pins = contents.Keyspace.Pins;
    private readonly Dictionary<byte[], LinkedListNode<KeyTransfer>> _known = new(BytesComparer.Instance);
    private readonly LinkedList<KeyTransfer> _small = new();
    private readonly LinkedList<KeyTransfer> _large = new();
    private readonly HashSet<LinkedListNode<KeyTransfer>> _unmeasured = [];
    private byte[] _owner = [];
    private long _nameBytes;

    public bool HasSmall => _small.Count > 0;

    public IReadOnlyCollection<KeyTransfer> Large => _large;

    /// <summary>The work that is queued, as of the last <see cref="Measure"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of it that is not for <see cref="Large"/> keys.</summary>
    public long SmallBytes { get; private set; }

    /// <summary>All work that has been taken.</summary>
    public long TakenBytes { get; private set; }

    /// <summary>Why the changes are no longer all known; null while they are.</summary>
    public string? Loss { get; private set; }

    public void OnChange(in Change change)
    {
        if (change.Kind == ChangeKind.Flushed)
            Lose("the donor was flushed");
        else if (change.Kind == ChangeKind.Written)
            Add(change.Name, change.Entry.Length);
        // A copy without its deadline does not expire by itself.
        else if (change.Kind == ChangeKind.Expired && deferred.Contains(OwnerOf(change.Name)))
            Add(change.Name);
    }

    /// <summary>Queues a member, an expiry entry or a whole key.</summary>
    public void Add(ReadOnlySpan<byte> name, int valueBytes = 0)
    {
        if (Loss is not null || !region.Contains(_pins.PlaceOf(name)))
            return;
        var key = OwnerOf(name);
        if (!_known.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var node))
        {
            node = _small.AddLast(new KeyTransfer(key.ToArray()));
            _known.Add(node.Value.Key, node);
            Count(node, +1);
        }
        var transfer = node.Value;
        Count(node, -1);
        if (MayChangeEveryMember(name, key) || (transfer.TryAdd(name, valueBytes) && IsCheaperWhole(transfer)))
            transfer.MakeWhole();
        Count(node, +1);
        _unmeasured.Add(node);
        if (_nameBytes > MaxNameBytes)
            Lose("the keys change faster than they can be copied");
    }

    /// <summary>Finds the sizes of the keys that have changed since the last call.</summary>
    public void Measure()
    {
        foreach (var node in _unmeasured)
        {
            Count(node, -1);
            if (node.Value.IsWhole)
                node.Value.ValueBytes = SizeOf(node.Value.Key);
            if (node.List == _small && node.Value.Bytes >= largeBytes)
            {
                _small.Remove(node);
                _large.AddLast(node);
            }
            Count(node, +1);
        }
        _unmeasured.Clear();
    }

    public bool HasWhole(byte[] key) => _known.TryGetValue(key, out var node) && node.Value.IsWhole;

    public KeyTransfer Take(bool isLarge)
    {
        var transfer = (isLarge ? _large : _small).First!.Value;
        Remove(transfer.Key);
        TakenBytes += transfer.Bytes;
        return transfer;
    }

    public void Remove(byte[] key)
    {
        if (!_known.Remove(key, out var node))
            return;
        Count(node, -1);
        node.List!.Remove(node);
        _unmeasured.Remove(node);
    }

    public void Lose(string why)
    {
        Loss = why;
        foreach (var key in _known.Keys)
            Remove(key);
    }

    private ReadOnlySpan<byte> OwnerOf(ReadOnlySpan<byte> name) => StorageKey.Parse(name).Owner.In(ref _owner);

    // The key's own entry, or a deadline that its members were sent with, may change every member.
    private bool MayChangeEveryMember(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        !StorageKey.NamesMember(name) || (StorageKey.NamesExpiry(name) && !deferred.Contains(key));

    private bool IsCheaperWhole(KeyTransfer transfer)
    {
        if (transfer.Members % MembersPerComparison != 0)
            return false;
        return _nameBytes + transfer.NameBytes > MaxNameBytes / 2 || transfer.Bytes > SizeOf(transfer.Key);
    }

    private long SizeOf(byte[] key) => contents.Keyspace.TryMeasure(key, nowMs: 0, out var usage) ? usage.Bytes : 0;

    private void Count(LinkedListNode<KeyTransfer> node, int sign)
    {
        _nameBytes += sign * node.Value.NameBytes;
        Bytes += sign * node.Value.Bytes;
        SmallBytes += node.List == _small ? sign * node.Value.Bytes : 0;
    }
}
