using KvStore.Search.Model;

namespace KvStore.Bench.Indexes;

/// <summary>A document with either a text, or a tag and a number.</summary>
internal sealed record Entry(string Key, string? Text, string? Tag = null, double Number = 0);

/// <summary>An index in this process.</summary>
internal interface IBenchIndex : IDisposable
{
    /// <summary>Adds or replaces documents, so that the next query sees them.</summary>
    void Apply(IEnumerable<Entry> entries);

    /// <summary>Counts the matches, and reads the keys of the first ones.</summary>
    Hits Select(Selection selection);
}
