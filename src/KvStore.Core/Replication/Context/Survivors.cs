namespace KvStore.Core.Replication.Context;

/// <summary>The peers that would be left if a replica gave up its data. Unknown facts are false.</summary>
/// <param name="Witnesses">The intact voters among them.</param>
/// <param name="Voters">All voters of the database.</param>
public readonly record struct Survivors(int Witnesses, Voters Voters)
{
    /// <summary>They have every write that the replica has, including the intact records after any damage.</summary>
    public bool HaveAllWrites { get; init; }

    /// <summary>They have every commit that it is known to have.</summary>
    public bool HaveAllCommits { get; init; }

    /// <summary>All voters are present, intact or not, and one has a keyspace to which the others can add.</summary>
    public bool CanPool { get; init; }

    /// <summary>Whether every majority of the voters includes a witness, and so every commit had one.</summary>
    public bool AreEnough => Witnesses > 0 && Voters.MeetsEveryMajority(Witnesses);
}
