using KvStore.Client;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>The types that <see cref="InexactWrites"/> can produce. The numbers are stored.</summary>
[Flags]
internal enum InexactTypes
{
    None = 0,
    Documents = 1,
    SortedSets = 2,
    Lists = 4,
    Modules = 8,
}

/// <summary>
/// Commands that a source replicates as they were sent, although their result depends on the implementation. They are
/// replayed, and <c>--finish</c> copies the keys that differ. Only their type is noted: unlike a list of keys, that is
/// bounded, and stays true when a value is renamed, moved or combined with others.
/// </summary>
internal static class InexactWrites
{
    public static InexactTypes TypeOf(string name) => name switch
    {
        // The order of a search, and the rounding of distances and sums.
        "GEOSEARCHSTORE" or "GEORADIUS" or "GEORADIUSBYMEMBER" or "ZUNIONSTORE" or "ZINTERSTORE" =>
            InexactTypes.SortedSets,
        // The locale, and the order of equal weights.
        "SORT" => InexactTypes.Lists,
        // The modules, and their versions, disagree on paths, deadlines and emptied documents.
        _ when name.StartsWith("JSON.", StringComparison.Ordinal) => InexactTypes.Documents,
        // Sketches draw random numbers, and a new one may have another layout here.
        _ => ModuleValues.HasCommand(name) ? InexactTypes.Modules : InexactTypes.None,
    };

    /// <summary>Whether such a write, or a key that one has removed, can explain the command's failure.</summary>
    public static bool MayFail(KvValue[] words, InexactTypes seen) => seen != InexactTypes.None
        && words[0].ToString() is var name
        && (name is "RENAME" or "RENAMENX" or "GEOSEARCHSTORE" or "GEORADIUSBYMEMBER"
            || TypeOf(name) is InexactTypes.Documents or InexactTypes.Modules);

    /// <summary>For a message.</summary>
    public static string Describe(InexactTypes types) => string.Join(" and ", Enum.GetValues<InexactTypes>()
        .Where(type => (types & type) != InexactTypes.None)
        .Select(static type => type switch
        {
            InexactTypes.Documents => "JSON documents",
            InexactTypes.SortedSets => "sorted sets",
            InexactTypes.Modules => "sketches and time series",
            _ => "lists",
        }));
}
