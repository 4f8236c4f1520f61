using KvStore.Core.Storage;

namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands on strings that become chunks. They read and write a few places, which the checks treat as keys of
/// their own. Each place lies across two chunks, and neighbours share one.
/// </summary>
internal static class ChunkCommands
{
    public const string Prefix = "chunked:";

    private const int Keys = 2;
    private const int PlaceBytes = 16;
    private const char Filler = '-';

    /// <summary>The offsets of the places. A write to one of the last two converts the string.</summary>
    public static readonly string[] Places =
    [
        .. new[] { 1, 2, 2_000, 2_001 }.Select(
            static chunk => Ingredients.Text((chunk * Chunks.Bytes) - (PlaceBytes / 2))),
    ];

    public static bool Uses(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether a place has nothing that SETRANGE wrote.</summary>
    public static bool IsBlank(string text) => text.All(static c => c is '\0' or Filler);

    public static string[] Draw(Ingredients of)
    {
        var (key, place) = (of.Tagged(Prefix + Ingredients.Text(of.Below(Keys))), Places[of.Below(Places.Length)]);
        return of.Below(12) switch
        {
            < 5 => ["SETRANGE", key, place, ("t" + of.Value()[1..].TrimEnd('.')).PadRight(PlaceBytes, '=')],
            < 10 => ["GETRANGE", key, place, Ingredients.Text(int.Parse(place, provider: null) + PlaceBytes - 1)],
            10 => ["SET", key, new string(Filler, of.Below(3 * Chunks.Bytes))],
            _ => ["DEL", key],
        };
    }
}
