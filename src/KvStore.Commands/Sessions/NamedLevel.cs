using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Sessions;

/// <summary>
/// A level as clients name it. Both <c>default</c> and <c>one</c> need only one node, but <c>default</c> prefers the
/// leader. Forwarded requests have only the <see cref="ConsistencyLevel"/>.
/// </summary>
internal readonly record struct NamedLevel(ConsistencyLevel Level, bool IsDefault = false)
{
    public static NamedLevel Default => new(ConsistencyLevel.One, IsDefault: true);

    /// <summary>The level at which a node answers alone.</summary>
    public static NamedLevel One => new(ConsistencyLevel.One);

    /// <summary>The level that it gives to read-modify-write commands.</summary>
    public ConsistencyLevel OfConditionals => IsDefault ? ConsistencyLevel.Leader : Level;

    /// <summary>The level that has a name, in any case; null for none.</summary>
    public static NamedLevel? Find(string name)
    {
        if (LevelNames.IsDefault(name))
            return Default;
        return LevelNames.Find(name) is { } level ? new NamedLevel(level) : null;
    }

    public override string ToString() => IsDefault ? LevelNames.Default : LevelNames.Of(Level);
}
