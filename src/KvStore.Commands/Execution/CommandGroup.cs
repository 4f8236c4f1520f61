namespace KvStore.Commands.Execution;

/// <summary>A group of commands in Redis's documentation, and the traits that they share.</summary>
/// <param name="name">Its name in COMMAND DOCS.</param>
public sealed class CommandGroup(string name)
{
    /// <summary>Its name in COMMAND DOCS.</summary>
    public string Name { get; } = name;

    internal static CommandGroup Generic { get; } = new("generic") { Category = "keyspace" };

    internal static CommandGroup Strings { get; } = new("string") { ValueUse = ValueUse.All };

    internal static CommandGroup Bitmaps { get; } = new("bitmap") { ValueUse = ValueUse.All };

    internal static CommandGroup HyperLogLogs { get; } = new("hyperloglog") { ValueUse = ValueUse.All };

    internal static CommandGroup Hashes { get; } = new("hash") { Traits = CommandTraits.Atomic };

    internal static CommandGroup Lists { get; } = new("list");

    internal static CommandGroup Sets { get; } = new("set");

    internal static CommandGroup SortedSets { get; } = new("sorted-set") { Category = "sortedset" };

    internal static CommandGroup Geo { get; } = new("geo");

    internal static CommandGroup Streams { get; } = new("stream") { Traits = CommandTraits.PassesWaiters };

    internal static CommandGroup Json { get; } = new("json") { ValueUse = ValueUse.All };

    internal static CommandGroup Search { get; } = new("search") { Databases = DatabaseUse.Zero };

    internal static CommandGroup Transactions { get; } = new("transactions") { Category = "transaction" };

    internal static CommandGroup Scripting { get; } = new("scripting") { Traits = CommandTraits.RunsWithData };

    internal static CommandGroup PubSub { get; } = new("pubsub");

    internal static CommandGroup Connection { get; } = new("connection");

    internal static CommandGroup Server { get; } = new("server");

    internal static CommandGroup Cluster { get; } = new("cluster");

    /// <summary>The default of <see cref="CommandSpec.Categories"/>.</summary>
    internal string Category { get; private init; } = name;

    internal CommandTraits Traits { get; private init; }

    /// <summary>The default for its commands with keys.</summary>
    internal ValueUse ValueUse { get; private init; } = ValueUse.None;

    internal DatabaseUse Databases { get; private init; }
}
