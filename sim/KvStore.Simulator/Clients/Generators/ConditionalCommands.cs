namespace KvStore.Simulator.Clients.Generators;

/// <summary>Draws more commands on strings for the levels above leader, where any key may expire.</summary>
internal static class ConditionalCommands
{
    // So that one of a few is what the key has, now and then.
    private const int Small = 10;

    public static string[] Draw(Ingredients of) => of.Below(34) switch
    {
        < 6 => ["GET", of.AnyKey()],
        < 11 => ["INCR", of.CounterKey()],
        11 => ["INCRBY", of.CounterKey(), Ingredients.Text(of.Below(100))],
        12 => ["DECR", of.CounterKey()],
        < 16 => ["APPEND", of.TextKey(), of.Value()],
        16 => ["SET", of.AnyKey(), of.Value()],
        17 => ["SET", of.CounterKey(), Ingredients.Text(of.Below(Small))],
        18 => ["SET", of.Key(), of.Value(), "NX"],
        19 => ["SET", of.Key(), of.Value(), "XX", "GET"],
        20 => ["SET", of.Key(), of.Value(), "GET"],
        21 => ["SETNX", of.Key(), of.Value()],
        22 => ["GETSET", of.Key(), of.Value()],
        23 => ["GETDEL", of.AnyKey()],
        24 => ["DEL", of.AnyKey()],
        25 => ["MSET", of.Key(), of.Value(), of.Key(), of.Value()],
        26 => ["MGET", of.Key(), of.AnyKey(), of.Key()],
        27 => ["CAS", of.CounterKey(), Ingredients.Text(of.Below(Small)), Ingredients.Text(of.Below(Small))],
        28 => ["STRLEN", of.TextKey()],
        29 => ["SET", of.AnyKey(), of.Value(), "PX", of.Milliseconds()],
        < 32 => ["PEXPIRE", of.AnyKey(), of.Milliseconds()],
        32 => ["PERSIST", of.AnyKey()],
        _ => ["EXISTS", of.Key()],
    };
}
