namespace KvStore.Simulator.Clients.Generators;

/// <summary>Draws commands on fields, and on the hash as a whole, that the model of a single key can judge.</summary>
internal static class FieldCommands
{
    // So few that the last one of a hash is often deleted. The first is counted with.
    public static readonly string[] Fields = ["n", "f", "g"];

    public static string[] Draw(Ingredients of) => of.Below(24) switch
    {
        < 6 => ["HGET", of.HashKey(), Fields[of.Below(3)]],
        < 9 => ["HSET", of.HashKey(), Fields[1 + of.Below(2)], of.Value()],
        < 12 => ["HDEL", of.HashKey(), Fields[of.Below(3)]],
        < 14 => ["EXISTS", of.HashKey()],
        < 20 => ["HINCRBY", of.HashKey(), Fields[0], "1"],
        < 22 => ["HSETNX", of.HashKey(), Fields[1 + of.Below(2)], of.Value()],
        _ => ["DEL", of.HashKey()],
    };
}
