namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// The commands that are offered above level one, but for expiries, which are judged by one clock; and now and then one
/// that is not.
/// </summary>
internal static class VoterCommands
{
    public static string[] Draw(Ingredients of) => of.Below(20) switch
    {
        0 => of.Below(2) == 0 ? ["INCR", of.CounterKey()] : ["SET", of.Key(), of.Value(), "NX"],
        < 9 => ["GET", of.Key()],
        < 16 => ["SET", of.Key(), of.Value()],
        16 => ["DEL", of.Key()],
        17 => ["MSET", of.Key(), of.Value(), of.Key(), of.Value()],
        18 => ["MGET", of.Key(), of.Key(), of.Key()],
        _ => ["EXISTS", of.Key()],
    };
}
