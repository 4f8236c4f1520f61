namespace KvStore.Node;

/// <summary>The words for what a node without a majority does.</summary>
internal static class WithoutMajority
{
    public const string Path = "kv.consistency.without-majority";

    private const string Refuse = "refuse";
    private const string Serve = "serve";

    /// <summary>Reads the setting.</summary>
    /// <exception cref="NodeSettingsException">It is neither of the words.</exception>
    public static bool Serves(Config config) => config.ReadText(Path).ToLowerInvariant() switch
    {
        Refuse => false,
        Serve => true,
        _ => throw new NodeSettingsException($"{Path} is \"{config.ReadText(Path)}\"; it may be {Refuse} or {Serve}."),
    };

    public static string WordOf(bool serves) => serves ? Serve : Refuse;
}
