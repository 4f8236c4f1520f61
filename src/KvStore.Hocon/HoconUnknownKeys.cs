namespace KvStore.Hocon;

/// <summary>A key that nothing reads.</summary>
/// <param name="Path">Its full path.</param>
/// <param name="Position">Where the key stands.</param>
/// <param name="Suggestion">The path that was probably meant; null when none is close.</param>
public sealed record HoconUnknownKey(string Path, SourcePosition Position, string? Suggestion)
{
    /// <summary>The finding as a sentence, without its position.</summary>
    public override string ToString() =>
        Suggestion is null ? $"{Path} is not a setting" : $"{Path} is not a setting; did you mean {Suggestion}?";
}

/// <summary>
/// Finds keys that a reference configuration does not have. A misspelt setting is otherwise silently its default. An
/// object that is empty in the reference is open: any keys may stand in it.
/// </summary>
public static class HoconUnknownKeys
{
    /// <summary>
    /// The keys below <paramref name="prefix"/> that the reference does not have, in the order of the configuration.
    /// </summary>
    public static IReadOnlyList<HoconUnknownKey> Find(HoconObject configuration, HoconObject reference, string prefix)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(reference);
        var found = new List<HoconUnknownKey>();
        if (configuration.Find(prefix) is HoconObject actual && reference.Find(prefix) is HoconObject known)
            Compare(actual, known, prefix, found);
        return found;
    }

    /// <summary>Throws for the first unknown key, at its position, and counts the others.</summary>
    /// <exception cref="HoconException">There is one.</exception>
    public static void ThrowIfAny(HoconObject configuration, HoconObject reference, string prefix) =>
        ThrowIfAny(Find(configuration, reference, prefix));

    /// <summary>Throws for the first of these keys, at its position, and counts the others.</summary>
    /// <exception cref="HoconException">There is one.</exception>
    public static void ThrowIfAny(IReadOnlyList<HoconUnknownKey> found)
    {
        ArgumentNullException.ThrowIfNull(found);
        if (found.Count == 0)
            return;
        var others = found.Count == 1 ? "" : $" (and {found.Count - 1} more like it)";
        throw new HoconException(found[0].Position, $"{found[0]}{others}");
    }

    private static void Compare(HoconObject actual, HoconObject known, string path, List<HoconUnknownKey> found)
    {
        if (known.Keys.Count == 0)
            return;
        foreach (var (key, value) in actual.Entries)
        {
            var full = $"{path}.{HoconPath.Quote(key)}";
            if (known.FindKey(key) is not { } expected)
            {
                var close = Spelling.Nearest(key, known.Keys);
                var suggestion = close is null ? null : $"{path}.{HoconPath.Quote(close)}";
                found.Add(new HoconUnknownKey(full, actual.KeyPosition(key)!.Value, suggestion));
            }
            else if (value is HoconObject inner && expected is HoconObject knownInner)
            {
                Compare(inner, knownInner, full, found);
            }
        }
    }
}
