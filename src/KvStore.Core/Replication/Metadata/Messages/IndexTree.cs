using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The last changes of indexes and aliases: an immutable Merkle tree over the hashes of their names. A change copies
/// one path, and a comparison visits only the subtrees that differ.
/// <code>count 4, <see cref="IndexEntry"/>s in any order</code>
/// </summary>
public sealed class IndexTree
{
    /// <summary>The number of the root. The children of node n have the numbers from 16 n on.</summary>
    internal const int Root = 1;

    /// <summary>A leaf then has about fifty entries at <see cref="DefinitionSet.MaxIndexes"/>.</summary>
    private const int Levels = 3;

    private const int BitsPerLevel = 4;
    private const int Fanout = 1 << BitsPerLevel;

    /// <summary>The tree without entries.</summary>
    public static readonly IndexTree Empty = new([], []);

    // A node has either children, or entries in the order of their names.
    private readonly IndexTree[] _children;
    private readonly IndexEntry[] _entries;
    private readonly IndexEntry? _oldestDeletion;
    private readonly int _deletions;

    private IndexTree(IndexTree[] children, IndexEntry[] entries)
    {
        (_children, _entries) = (children, entries);
        foreach (var child in children)
        {
            (Hash, SizeBytes) = (unchecked(Hash + child.Hash), SizeBytes + child.SizeBytes);
            (LiveCount, LiveBytes) = (LiveCount + child.LiveCount, LiveBytes + child.LiveBytes);
            _deletions += child._deletions;
            _oldestDeletion = IndexEntry.Older(_oldestDeletion, child._oldestDeletion);
        }
        foreach (var entry in entries)
        {
            (Hash, SizeBytes) = (unchecked(Hash + entry.Hash), SizeBytes + entry.SizeBytes);
            if (entry.IsDeleted)
                (_deletions, _oldestDeletion) = (_deletions + 1, IndexEntry.Older(_oldestDeletion, entry));
            else
                (LiveCount, LiveBytes) = (LiveCount + 1, LiveBytes + entry.SizeBytes);
        }
    }

    /// <summary>The size of the encoded entries, deletions included.</summary>
    public int SizeBytes { get; }

    /// <summary>The sum of the entries' hashes.</summary>
    internal ulong Hash { get; }

    internal int LiveCount { get; }

    internal int LiveBytes { get; }

    internal int Count => LiveCount + _deletions;

    internal bool IsLeaf => _children.Length == 0;

    /// <summary>The definitions that are not deleted, ordered by name.</summary>
    internal IReadOnlyList<(string Name, string Text)> Live => field ??=
    [
        .. Entries.Where(static e => !e.IsDeleted).Select(static e => (e.Name, e.Definition.Text))
            .OrderBy(static e => e.Name, StringComparer.Ordinal),
    ];

    internal List<IndexEntry> Entries => Except(Empty);

    /// <summary>Reads an encoded tree.</summary>
    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static IndexTree Read(ref ByteReader from)
    {
        var entries = new IndexEntry[from.Count(IndexEntry.SmallestBytes)];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = new(IndexEntry.Read(ref from));
        return Of(entries);
    }

    /// <summary>Appends the encoded tree.</summary>
    public void Write(ByteWriter to)
    {
        ArgumentNullException.ThrowIfNull(to);
        to.Int32(Count);
        foreach (var entry in Entries)
            entry.Write(to);
    }

    internal static IndexTree Of(IEnumerable<IndexEntry> entries) => Empty.With(entries, level: 0);

    internal static IEnumerable<int> ChildrenOf(int node) => Enumerable.Range(node * Fanout, Fanout);

    /// <summary>The subtree with a number; empty if there is none.</summary>
    internal IndexTree At(int node) =>
        node == Root ? this : node < Fanout ? Empty : At(node / Fanout).Child(node % Fanout);

    internal Definition? Find(string name)
    {
        var (node, hash) = (this, IndexEntry.HashOf(name));
        for (var level = 0; level < Levels; level++)
            node = node.Child(Branch(hash, level));
        return Array.Find(node._entries, entry => entry.NameHash == hash && entry.Name == name)?.Definition;
    }

    /// <summary>The later change of each name.</summary>
    internal IndexTree Merge(IndexTree other) => Count == 0 ? other : With(other.Except(this), level: 0);

    /// <summary>Forgets all but the latest deletions.</summary>
    internal IndexTree Trim(int maxDeletions)
    {
        var tree = this;
        while (tree._deletions > maxDeletions)
            tree = tree.Without(tree._oldestDeletion!, level: 0);
        return tree;
    }

    internal IndexTree WithoutDeletions() => _deletions == 0 ? this : Of(Entries.Where(static e => !e.IsDeleted));

    /// <summary>The entries that another tree lacks, or has in another version.</summary>
    internal List<IndexEntry> Except(IndexTree other)
    {
        var found = new List<IndexEntry>();
        Collect(other, found);
        return found;
    }

    private static int Branch(ulong nameHash, int level) => (int)((nameHash >> (level * BitsPerLevel)) % Fanout);

    private IndexTree Child(int branch) => IsLeaf ? Empty : _children[branch];

    private void Collect(IndexTree other, List<IndexEntry> found)
    {
        if (Hash == other.Hash)
            return;
        for (var branch = 0; branch < _children.Length; branch++)
            _children[branch].Collect(other.Child(branch), found);
        var theirs = other._entries.AsSpan();
        foreach (var entry in _entries)
        {
            while (!theirs.IsEmpty && theirs[0] != entry && string.CompareOrdinal(theirs[0].Name, entry.Name) < 0)
                theirs = theirs[1..];
            if (!theirs.IsEmpty && theirs[0].Hash == entry.Hash)
                theirs = theirs[1..];
            else
                found.Add(entry);
        }
    }

    private IndexTree With(IEnumerable<IndexEntry> changes, int level)
    {
        if (level == Levels)
            return LeafWith(changes);
        IndexTree[]? children = null;
        foreach (var branch in changes.GroupBy(change => Branch(change.NameHash, level)))
        {
            children ??= IsLeaf ? [.. Enumerable.Repeat(Empty, Fanout)] : [.. _children];
            children[branch.Key] = children[branch.Key].With(branch, level + 1);
        }
        return children is null ? this : new(children, []);
    }

    private IndexTree LeafWith(IEnumerable<IndexEntry> changes)
    {
        var entries = new List<IndexEntry>(_entries);
        foreach (var change in changes)
        {
            var at = entries.BinarySearch(change, IndexEntry.ByName);
            if (at < 0)
                entries.Insert(~at, change);
            else if (change.Definition.IsLaterThan(entries[at].Definition))
                entries[at] = change;
        }
        return new([], [.. entries]);
    }

    private IndexTree Without(IndexEntry entry, int level)
    {
        if (IsLeaf)
            return new([], Array.FindAll(_entries, other => other != entry));
        var (children, branch) = (_children.ToArray(), Branch(entry.NameHash, level));
        children[branch] = children[branch].Without(entry, level + 1);
        return new(children, []);
    }
}
