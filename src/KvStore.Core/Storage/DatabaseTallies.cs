using System.Runtime.InteropServices;

namespace KvStore.Core.Storage;

/// <summary>The keys of one database in a partition.</summary>
[StructLayout(LayoutKind.Auto)]
internal record struct DatabaseTally(int Keys, int Expiring, int WithFieldDeadlines);

/// <summary>A tally for each database of a partition. One that has never had a key there takes no memory.</summary>
internal sealed class DatabaseTallies
{
    // Every write counts its key, so the usual databases need no lookup.
    private readonly DatabaseTally[] _first = new DatabaseTally[StorageKey.FirstDatabases];
    private Dictionary<int, DatabaseTally>? _further;

    /// <summary>The tally of a database; empty if it has none.</summary>
    public DatabaseTally this[int database] =>
        database < _first.Length ? _first[database] : _further?.GetValueOrDefault(database) ?? default;

    /// <summary>The tally to change. The reference is valid until the next call.</summary>
    public ref DatabaseTally Open(int database) => ref database < _first.Length
        ? ref _first[database]
        : ref CollectionsMarshal.GetValueRefOrAddDefault(_further ??= [], database, out _);

    /// <summary>Sets the flag of each database that has keys.</summary>
    public void MarkUsed(Span<bool> isUsed)
    {
        for (var database = 0; database < _first.Length; database++)
            isUsed[database] |= _first[database].Keys > 0;
        if (_further is null)
            return;
        foreach (var (database, tally) in _further)
            isUsed[database] |= tally.Keys > 0;
    }

    public void Clear()
    {
        Array.Clear(_first);
        _further = null;
    }
}
