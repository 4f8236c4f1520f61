using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The keys that one connection watches, as storage keys. The node that ran WATCH observes them. If the transaction
/// runs on another, because the leader or the keys have moved, that one compares their marks.
/// </summary>
internal sealed class Watch
{
    /// <summary>The keys that this node observes.</summary>
    public List<byte[]> Keys { get; } = [];

    /// <summary>Their memory, including the index.</summary>
    public long Bytes { get; set; }

    /// <summary>True when a watched key has changed: the next transaction is not executed.</summary>
    public bool IsBroken { get; set; }

    /// <summary>True if no node can tell that, as after a WATCH that has failed. EXEC then gives an error.</summary>
    public bool IsLost { get; set; }

    /// <summary>True if some keys were not observed throughout, so that their marks decide.</summary>
    public bool HasGap { get; set; }

    /// <summary>Each key as it was when it was first watched.</summary>
    public Dictionary<byte[], KeyMark> Marks { get; private init; } = new(BytesComparer.Instance);

    /// <summary>True if a node at protocol 20 has watched some, and sent no marks.</summary>
    public bool LacksMarks { get; set; }

    /// <summary>
    /// True if it began in a draft. It then learns of writes when they are drafted, not at the commit.
    /// </summary>
    public bool IsInRounds { get; set; }

    /// <summary>The keys that this node does not observe.</summary>
    public HashSet<byte[]> RemoteKeys { get; } = new(BytesComparer.Instance);

    /// <summary>How many keys it watches here, plus those on other nodes.</summary>
    public int Count => Keys.Count + RemoteKeys.Count;

    /// <summary>The number of the last request that had a remote session watch keys; 0 for none.</summary>
    public long RemoteNumber { get; set; }

    /// <summary>A watch in the same state, which nothing observes yet.</summary>
    public Watch Copy()
    {
        var copy = new Watch
        {
            Bytes = Bytes, Marks = Marks,
            IsBroken = IsBroken, IsLost = IsLost, HasGap = HasGap, IsInRounds = IsInRounds,
        };
        copy.Keys.AddRange(Keys);
        copy.RemoteKeys.UnionWith(RemoteKeys);
        return copy;
    }

    /// <summary>Takes the marks of a WATCH's keys, in their order.</summary>
    public void AddMarks(RequestArguments watch, int database, ReadOnlySpan<byte> marks)
    {
        if (marks.Length != (watch.Count - 1) * KeyMark.Bytes)
        {
            IsLost = true;
            return;
        }
        var from = ByteReader.OfSpan(marks, "marks of a watch");
        for (var i = 1; i < watch.Count; i++)
            Marks.TryAdd(new StorageKey(database, watch[i]).ToArray(), KeyMark.Read(ref from));
    }

    /// <summary>Writes it for the node that runs its transaction: <c>gap 1, { key block, mark }</c>.</summary>
    public void Write(ByteWriter to)
    {
        to.Flag(HasGap || Keys.Count > 0);
        foreach (var (name, mark) in Marks)
        {
            to.Block(name);
            mark.Write(to);
        }
    }

    /// <summary>Takes over what <see cref="Write"/> has written.</summary>
    public void Read(ref ByteReader from)
    {
        HasGap |= from.Flag();
        while (HasGap && !from.IsEmpty)
        {
            var name = from.Block().ToArray();
            Marks[name] = KeyMark.Read(ref from);
            RemoteKeys.Add(name);
        }
    }
}
