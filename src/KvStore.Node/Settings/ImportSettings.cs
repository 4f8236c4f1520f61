namespace KvStore.Node;

/// <summary>The files of Redis that a new server imports. From <c>kv.import</c>.</summary>
public sealed record ImportSettings
{
    /// <summary>A snapshot; empty for none.</summary>
    public string RdbFile { get; init; } = "";

    /// <summary>An append-only file, or a manifest; empty for none. If it exists, the snapshot is ignored.</summary>
    public string Aof { get; init; } = "";

    internal static ImportSettings From(Config config) => new()
    {
        RdbFile = config.GetString("kv.import.rdb-file") ?? "",
        Aof = config.GetString("kv.import.aof") ?? "",
    };
}
