namespace KvStore.Core.Replication.Consistency;

/// <summary>The names of the levels in commands, settings and the rules of users.</summary>
public static class LevelNames
{
    /// <summary>Level one through the leader, while that answers. It has no <see cref="ConsistencyLevel"/>.</summary>
    public const string Default = "default";

    /// <summary>All names, for messages.</summary>
    public const string Choices = "default, one, leader, quorum, all or linearizable";

    private static readonly string[] Names = ["one", "leader", "quorum", "all", "linearizable"];

    /// <summary>The name of a level, in lower case.</summary>
    public static string Of(ConsistencyLevel level) => Names[(int)level];

    /// <summary>Whether a name is <see cref="Default"/>, in any case.</summary>
    public static bool IsDefault(string name) => Default.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>The level that has a name, in any case; null for none.</summary>
    public static ConsistencyLevel? Find(string name) =>
        Array.FindIndex(Names, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var at
            ? (ConsistencyLevel)at
            : null;
}
