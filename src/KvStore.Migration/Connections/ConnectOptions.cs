using KvStore.Client;

namespace KvStore.Migration.Connections;

/// <summary>The node to work on, and how to connect to it.</summary>
internal record ConnectOptions
{
    /// <summary>Where to connect to.</summary>
    public Endpoint? Endpoint
    {
        get => field is null ? null : field with { Access = Access };
        init;
    }

    /// <summary>How to get in there.</summary>
    public AccessOptions Access { get; init; } = new();

    /// <summary>How long to wait for a connection, and for each reply.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The level of the commands; null for the default of the user or the node.</summary>
    public KvConsistency? Consistency { get; init; }

    /// <summary>The database of the commands; null if none was named.</summary>
    public int? Database { get; init; }
}
