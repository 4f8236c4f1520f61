using System.Text;
using KvStore.Commands.Values;
using KvStore.Core.Storage;

namespace KvStore.Backup.Undo;

/// <summary>The keys that a restore to a moment may touch.</summary>
public sealed class KeyFilter
{
    private readonly byte[][] _patterns;

    /// <summary>Selects the keys that match any of the patterns, or all keys if there is no pattern.</summary>
    /// <param name="patterns">As for <c>KEYS</c>.</param>
    /// <param name="database">Null for all.</param>
    /// <exception cref="FormatException">One of them is invalid. The message is for the user.</exception>
    public KeyFilter(IEnumerable<string> patterns, int? database = null)
    {
        (_patterns, Database) = ([.. patterns.Select(Encoding.UTF8.GetBytes)], database);
        if (Array.Exists(_patterns, static pattern => pattern.Length > GlobPattern.MaxBytes))
            throw new FormatException($"a pattern has at most {GlobPattern.MaxBytes} bytes");
        if (database is < 0 or >= StorageKey.MaxDatabases)
            throw new FormatException($"a database is a number from 0 to {StorageKey.MaxDatabases - 1}");
    }

    /// <summary>Null for all.</summary>
    public int? Database { get; }

    /// <summary>Whether nothing is left out.</summary>
    public bool IsAll => _patterns.Length == 0 && Database is null;

    /// <summary>Search indexes belong to database 0, whose flush drops them.</summary>
    internal bool IncludesIndexes => _patterns.Length == 0 && Database is null or 0;

    internal bool Includes(ReadOnlySpan<byte> storageKey)
    {
        var name = StorageKey.Parse(storageKey);
        if (name.Database != (Database ?? name.Database))
            return false;
        foreach (var pattern in _patterns)
        {
            if (GlobPattern.IsMatch(pattern, name.Key))
                return true;
        }
        return _patterns.Length == 0;
    }
}
