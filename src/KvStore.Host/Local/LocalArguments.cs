namespace KvStore.Host.Local;

/// <summary>The command line of <c>local</c>.</summary>
/// <param name="Nodes">How many node processes.</param>
/// <param name="GatewayPort">The first node's; 0 for any free ones.</param>
/// <param name="RemotingPort">The first node's; 0 for any free ones.</param>
/// <param name="Set">Settings for all of them.</param>
/// <param name="Verbose">Show what the nodes log.</param>
internal sealed record LocalArguments(
    int Nodes, int GatewayPort, int RemotingPort, IReadOnlyList<string> Set, bool Verbose)
{
    /// <summary>
    /// A machine holds no useful cluster of more; it keeps a typing error from starting a thousand processes.
    /// </summary>
    public const int MaxNodes = 32;

    /// <summary>The first node's; 0 for any free ones.</summary>
    public int WebPort { get; init; }

    /// <summary>The number of groups.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>The name of the default consistency level; null leaves it to the settings.</summary>
    public string? Consistency { get; init; }

    /// <summary>The settings that the flags stand for, then <see cref="Set"/>, which overrides them.</summary>
    public IReadOnlyList<string> Overrides =>
    [
        .. Groups > 1 ? ["kv.rebalance.auto=on"] : Array.Empty<string>(),
        .. Consistency is { } level ? [$"kv.consistency.level={level}"] : Array.Empty<string>(),
        .. Set,
    ];

    /// <summary>Why these counts make no cluster; null if they do.</summary>
    public string? Refusal =>
        Nodes is < 1 or > MaxNodes ? $"{Nodes} nodes; use 1 to {MaxNodes}."
        : Groups < 1 || Nodes % Groups != 0
            ? $"--groups {Groups} does not divide {Nodes} nodes into equal groups; for example, use: local 6 --groups 2"
        : null;
}
