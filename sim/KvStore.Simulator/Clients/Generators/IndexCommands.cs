namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands that create, drop and list search indexes. Each client changes only its own, because two nodes may
/// both accept a concurrent change. No key has their prefix: indexing runs on real threads, which no seed controls.
/// </summary>
internal sealed class IndexCommands(Ingredients of, int flushRarity)
{
    /// <summary>A name is soon left alone, so that no later change hides one that takes effect late.</summary>
    private const int ChangesPerName = 3;

    /// <summary>These clients flush more often, or a failing leader would hardly ever have a flush.</summary>
    private const int FlushFactor = 5;

    private readonly Dictionary<int, int> _changes = [];

    public Round DrawRound() => new(RoundKind.Pipeline, [Draw()]);

    private string[] Draw()
    {
        if (flushRarity > 0 && of.Below(flushRarity) < FlushFactor)
            return ["FLUSHALL"];
        return of.Below(5) switch
        {
            < 2 => ["FT._LIST"],
            < 4 => ["FT.CREATE", Name(), "PREFIX", "1", "indexed:", "SCHEMA", "f", "TAG"],
            _ => ["FT.DROPINDEX", Name()],
        };
    }

    private string Name()
    {
        var changes = _changes[of.Client] = _changes.GetValueOrDefault(of.Client) + 1;
        return $"index:{Ingredients.Text(of.Client)}:{Ingredients.Text((changes / ChangesPerName) + of.Below(2))}";
    }
}
