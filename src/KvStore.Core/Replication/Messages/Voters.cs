namespace KvStore.Core.Replication.Messages;

/// <summary>A number of nodes that decide something together. Every majority is counted here.</summary>
/// <param name="Size">How many there are, whether they are reachable or not.</param>
public readonly record struct Voters(int Size)
{
    /// <summary>The fewest of them that are a majority. Any two majorities have a node in common.</summary>
    public int Majority => (Size / 2) + 1;

    /// <summary>Whether so many of them are a majority.</summary>
    public bool IsMajority(int count) => count >= Majority;

    /// <summary>Whether every majority includes one of so many. The others then cannot decide without them.</summary>
    public bool MeetsEveryMajority(int count) => !IsMajority(Size - count);
}
