namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws the rounds of clients that create a hash with a short deadline, on the key or on one field, and renew it once.
/// Nothing else writes that key, so a value that a late commit loses stays lost.
/// </summary>
internal sealed class RenewalCommands(Ingredients of)
{
    public const string Prefix = "renewed:";

    public static readonly string[] Fields = ["f", "g"];

    /// <summary>Some deadlines pass during an ordinary round, some in a failover, and some in an outage.</summary>
    private static readonly int[] MaxTimesToLiveMs = [200, 2_000, 8_000];

    private const string RenewedMs = "20000";

    /// <summary>Reads are of the last few keys, which a new leader is most likely to lack.</summary>
    private const int Recent = 6;

    private long _keys;

    public static bool Uses(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    public Round DrawRound()
    {
        if (_keys >= Recent && of.Below(3) == 0)
            return new(RoundKind.Pipeline, [["HLEN", Prefix + Ingredients.Text(_keys - of.Below(Recent))]]);
        var key = Prefix + Ingredients.Text(++_keys);
        var maxMs = MaxTimesToLiveMs[of.Below(MaxTimesToLiveMs.Length)];
        var shortMs = Ingredients.Text(maxMs - of.Below(maxMs / 4));
        var (family, field) = of.Below(2) == 0 ? ("H", (string[])["FIELDS", "1", Fields[0]]) : ("", []);
        string[] renewal = of.Below(2) == 0
            ? [family + "PERSIST", key, .. field]
            : [family + "PEXPIRE", key, RenewedMs, .. field];
        return new(
            RoundKind.Transaction,
            [["HSET", key, Fields[0], of.Value(), Fields[1], of.Value()], [family + "PEXPIRE", key, shortMs, .. field]],
            Next: new(RoundKind.Pipeline, [renewal]));
    }
}
