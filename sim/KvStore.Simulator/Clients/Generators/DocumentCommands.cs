namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws updates of a few JSON documents, and the writes that take a patch's base away. As for
/// <see cref="CompoundCommands"/>, the invariants about entries judge them.
/// </summary>
internal static class DocumentCommands
{
    public const int PatchedAboveBytes = 64;

    /// <summary>A document with so much text is patched in place, and a shorter one is copied.</summary>
    private const int PagedBytes = 4_000;

    private const int Keys = 3;
    private const string Prefix = CompoundCommands.Prefix + "d";

    public static bool Uses(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    public static string[] Draw(Ingredients from)
    {
        var key = from.Tagged(Prefix + Ingredients.Text(from.Below(Keys)));
        var value = Ingredients.Text(from.Below(1_000_000));
        var text = new string('.', from.Below(2) == 0 ? PagedBytes : PatchedAboveBytes);
        return from.Below(24) switch
        {
            0 => ["DEL", key],
            1 => ["PEXPIRE", key, from.Milliseconds()],
            2 => ["PERSIST", key],
            < 7 => ["JSON.SET", key, "$", $$"""{"a":[],"s":"{{text}}","n":{{value}}}"""],
            < 14 => ["JSON.ARRAPPEND", key, "$.a", value],
            < 17 => ["JSON.DEL", key, "$.a[0]"],
            _ => ["JSON.NUMINCRBY", key, "$.n", value],
        };
    }
}
