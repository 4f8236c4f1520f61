using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>Walks over all keys of a database that may be series.</summary>
internal static class SeriesScan
{
    private const int KeysPerStep = 64;

    /// <summary>The keys, with null between steps. A key may come twice.</summary>
    public static IEnumerable<byte[]?> KeysOf(IKeyspace keyspace)
    {
        var (keys, cursor) = (new ModuleKeys([]), 0UL);
        do
        {
            keys.All.Clear();
            cursor = keyspace.Scan(cursor, KeysPerStep, ref keys);
            foreach (var key in keys.All)
                yield return key;
            yield return null;
        }
        while (cursor != 0);
    }

    // Finding out the kind may expire members, which a visitor must not do.
    private readonly record struct ModuleKeys(List<byte[]> All) : IKeyVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            if (type == KeyType.Module)
                All.Add(key.ToArray());
        }
    }
}
