namespace KvStore.Backup;

/// <summary>A number of keys, with the names of a few.</summary>
public sealed class KeyTally
{
    /// <summary>Three such lists fit on a screen.</summary>
    private const int MaxExamples = 10;

    private readonly List<string> _examples = [];

    /// <summary>The number of keys.</summary>
    public long Count { get; private set; }

    /// <summary>The first names, for people.</summary>
    public IReadOnlyList<string> Examples => _examples;

    internal void Add(ReadOnlySpan<byte> key)
    {
        if (Count++ < MaxExamples)
            _examples.Add(RestorePlan.Shown(key));
    }
}
