namespace KvStore.Simulator.Clients.Generators;

/// <summary>Draws the rounds of clients at level leader. The checks recognize some keys by their prefix.</summary>
internal sealed class LeaderCommands(Ingredients of)
{
    /// <summary>The only keys that expire.</summary>
    public const string Lease = "lease:";

    /// <summary>Pairs of counters that are only ever incremented together.</summary>
    public const string Twin = "twin:";

    /// <summary>Keys that are only written under WATCH.</summary>
    public const string Watched = "watched:";

    /// <summary>Keys that only one round uses.</summary>
    public const string Private = "private:";

    /// <summary>There are few twins and watched keys, so that clients contend for them.</summary>
    private const int Contended = 2;

    private const int Small = 10;

    private long _privateKeys;

    /// <summary>Draws a round.</summary>
    /// <param name="command">Draws a command that may stand anywhere.</param>
    public Round DrawRound(Func<string[]> command) => of.Below(20) switch
    {
        < 9 => new(RoundKind.Pipeline, [command()]),
        < 12 => new(RoundKind.Pipeline, Several(command)),
        12 => new(RoundKind.Transaction, of.InOneSlot(() => Several(command))),
        13 => new(RoundKind.Script, of.InOneSlot(() => Several(command))),
        < 16 => Twins(Numbered(Twin)),
        < 18 => Watch(Numbered(Watched)),
        _ => SetAppendGet(Private + Ingredients.Text(++_privateKeys)),
    };

    /// <summary>Draws a plain or a read-modify-write command on strings.</summary>
    public string[] Draw() => of.Below(36) switch
    {
        < 6 => ["GET", of.AnyKey()],
        < 10 => ["INCR", of.CounterKey()],
        10 => ["DECRBY", of.CounterKey(), Ingredients.Text(of.Below(100))],
        11 => ["SET", of.CounterKey(), Ingredients.Text(of.Below(Small))],
        < 16 => ["APPEND", of.TextKey(), of.Value()],
        < 19 => ["SET", of.AnyKey(), of.Value()],
        19 => ["SET", of.Key(), of.Value(), "NX"],
        20 => ["SET", of.Key(), of.Value(), "XX", "GET"],
        21 => ["SETNX", of.Key(), of.Value()],
        22 => ["GETSET", of.Key(), of.Value()],
        < 25 => ["GETDEL", of.AnyKey()],
        < 27 => ["DEL", of.AnyKey()],
        27 => ["MSET", of.Key(), of.Value(), of.TextKey(), of.Value()],
        28 => of.InOneSlot<string[]>(() => ["MSETNX", of.Key(), of.Value(), of.TextKey(), of.Value()]),
        29 => ["MGET", of.Key(), of.AnyKey(), of.TextKey()],
        30 => ["STRLEN", of.TextKey()],
        31 => ["EXISTS", of.Key()],
        32 => ["SET", Numbered(Lease), of.Value(), "NX", "PX", of.Milliseconds()],
        33 => ["PEXPIRE", Numbered(Lease), of.Milliseconds()],
        34 => ["DEL", Numbered(Lease)],
        _ => ["GET", Numbered(Lease)],
    };

    private string[][] Several(Func<string[]> command) =>
        [.. Enumerable.Range(0, 2 + of.Below(4)).Select(_ => command())];

    private Round Twins(string pair) => of.Below(4) switch
    {
        0 => new(RoundKind.Transaction, [["INCR", pair + "a"], ["INCR", pair + "b"]]),
        1 => new(RoundKind.Script, [["INCR", pair + "a"], ["INCR", pair + "b"]]),
        _ => new(RoundKind.Pipeline, [["MGET", pair + "a", pair + "b"]]),
    };

    private Round Watch(string key) => new(
        RoundKind.Pipeline,
        [["WATCH", key], ["GET", key]],
        Next: new(RoundKind.Transaction, [["GET", key], ["SET", key, of.Value()]]));

    // At the default levels only APPEND is forwarded, so each command depends on another node's write.
    private Round SetAppendGet(string key) =>
        new(RoundKind.Pipeline, [["SET", key, of.Value()], ["APPEND", key, of.Value()], ["GET", key], ["DEL", key]]);

    private string Numbered(string prefix) => of.Tagged(prefix + Ingredients.Text(of.Below(Contended)));
}
