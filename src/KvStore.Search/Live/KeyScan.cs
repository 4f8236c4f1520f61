using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;

namespace KvStore.Search.Live;

/// <summary>One pass over database 0, which gives each of its backlogs the keys with that index's prefixes.</summary>
internal sealed class KeyScan(ReplicaData data) : IKeyVisitor
{
    /// <summary>A few hundred microseconds of scanning.</summary>
    public const int KeysPerStep = 2048;

    private readonly HashSet<Backlog> _members = [];
    private readonly PrefixMap<Backlog> _byPrefix = new();

    /// <summary>Where the next step begins; null after the last key.</summary>
    public ulong? Cursor { get; private set; } = 0;

    public bool HasBegun => Cursor != 0;

    public bool HasEnded => Cursor is null || _members.Count == 0;

    public long Passed { get; private set; }

    /// <summary>The keys that wait in its backlogs, which keep this count.</summary>
    public long Unread { get; set; }

    /// <summary>A step waits until most keys of the earlier ones are read, which bounds them.</summary>
    public bool NeedsStep => !HasEnded && Unread <= KeysPerStep;

    public void Add(Backlog backlog)
    {
        _members.Add(backlog);
        _byPrefix.Add(backlog.Reader.Prefixes, backlog);
    }

    public void Remove(Backlog backlog)
    {
        _members.Remove(backlog);
        _byPrefix.Remove(backlog.Reader.Prefixes, backlog);
    }

    public void Step()
    {
        // Each key may go to all members.
        var (visitor, count) = (this, Math.Max(1, KeysPerStep / _members.Count));
        for (var left = KeysPerStep; left > 0 && NeedsStep; left -= count)
            Cursor = data.ScanStoredKeys(Cursor!.Value, count, 0, ref visitor) is not 0 and var next ? next : null;
        foreach (var backlog in HasEnded ? _members : [])
            backlog.Wake();
    }

    void IKeyVisitor.Visit(ReadOnlySpan<byte> key, KeyType type)
    {
        Passed++;
        foreach (var backlog in type is KeyType.Hash or KeyType.Json ? _byPrefix.Find(key) : [])
        {
            if (type == backlog.Reader.Type)
                backlog.AddScanned(key);
        }
    }
}
