using KvStore.Client;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// The database of the target that stores each of the source's. The target limits the size of a SWAPDB, so an import
/// exchanges two numbers here instead, and renumbers the commands that follow.
/// </summary>
internal sealed class DatabasePlaces
{
    /// <summary>Only the databases that are not in their own place.</summary>
    private readonly Dictionary<int, int> _displaced = [];

    public bool AreOwn => _displaced.Count == 0;

    public int Of(int database) => _displaced.GetValueOrDefault(database, database);

    /// <summary>The places from which the same swaps lead to each database's own.</summary>
    public DatabasePlaces Inverse()
    {
        var inverse = new DatabasePlaces();
        foreach (var (database, place) in _displaced)
            inverse._displaced[place] = database;
        return inverse;
    }

    /// <summary>The commands for the target. They first select <paramref name="database"/>, and last 0.</summary>
    public KvValue[][] Renumber(int database, IReadOnlyList<KvValue[]> commands)
    {
        List<KvValue[]> renumbered = [["SELECT", Of(database)]];
        foreach (var words in commands)
        {
            var name = words[0].ToString();
            if (name == "SELECT")
                database = NumberAt(words, 1);
            if (name == "SWAPDB")
                Exchange(NumberAt(words, 1), NumberAt(words, 2));
            renumbered.Add(name switch
            {
                "SELECT" or "SWAPDB" => ["SELECT", Of(database)],
                "MOVE" when !AreOwn && words.Length == 3 => [words[0], words[1], Of(NumberAt(words, 2))],
                "COPY" when !AreOwn => RenumberCopy(words),
                _ => words,
            });
        }
        return [.. renumbered, ["SELECT", 0]];
    }

    /// <summary>The swaps of the target's databases, in order, that bring each to its own place.</summary>
    public List<(int First, int Second)> Restore()
    {
        List<(int, int)> swaps = [];
        while (!AreOwn)
        {
            var (database, place) = _displaced.First();
            swaps.Add((database, place));
            Exchange(database, _displaced.First(other => other.Value == database).Key);
        }
        return swaps;
    }

    private static int NumberAt(KvValue[] words, int at) =>
        (int)Math.Min(ReplicatedCommand.NumberAt(words, at), int.MaxValue);

    // COPY source destination [DB number] [REPLACE]
    private KvValue[] RenumberCopy(KvValue[] words) => [.. words.Select((word, at) =>
        at > 3 && words[at - 1].ToString().Equals("DB", StringComparison.OrdinalIgnoreCase)
            ? Of(NumberAt(words, at))
            : word)];

    private void Exchange(int first, int second)
    {
        (_displaced[first], _displaced[second]) = (Of(second), Of(first));
        foreach (var database in (int[])[first, second])
        {
            if (Of(database) == database)
                _displaced.Remove(database);
        }
    }
}
