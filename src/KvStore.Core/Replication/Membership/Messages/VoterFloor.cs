namespace KvStore.Core.Replication.Messages;

/// <summary>The number of voters that a majority is counted from, even while fewer are registered.</summary>
/// <param name="Voters">0 until the database has stored one.</param>
/// <param name="Version">Orders its changes. Of two concurrent ones, the larger number stays.</param>
public readonly record struct VoterFloor(int Voters, long Version)
{
    /// <summary>The result of merging two registries.</summary>
    public static VoterFloor Later(VoterFloor one, VoterFloor other) =>
        (one.Version, one.Voters).CompareTo((other.Version, other.Voters)) < 0 ? other : one;
}
