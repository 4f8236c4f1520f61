namespace KvStore.Simulator.Clients.Generators;

/// <summary>Draws what reads and writes hashes, and what takes them away as a whole.</summary>
internal static class HashCommands
{
    private const int Fields = 6;

    public static string[] Draw(Ingredients from) => from.Below(20) switch
    {
        < 6 => ["HSET", from.HashKey(), Field(from), from.Value()],
        < 8 => ["HSET", from.HashKey(), Field(from), from.Value(), Field(from), from.Value()],
        8 => ["HSETNX", from.HashKey(), Field(from), from.Value()],
        9 => ["HEXISTS", from.HashKey(), Field(from)],
        < 12 => ["HDEL", from.HashKey(), Field(from), Field(from)],
        12 => ["HGET", from.HashKey(), Field(from)],
        13 => ["HGETALL", from.HashKey()],
        14 => ["HLEN", from.HashKey()],
        15 => ["PEXPIRE", from.HashKey(), from.Milliseconds()],
        16 => ["SET", from.HashKey(), from.Value()],
        _ => ["DEL", from.HashKey()],
    };

    private static string Field(Ingredients from) => "f" + Ingredients.Text(from.Below(Fields));
}
