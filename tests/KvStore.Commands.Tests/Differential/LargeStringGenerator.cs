using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Differential;

/// <summary>Commands on strings of a few chunks, mostly at their boundaries.</summary>
internal sealed class LargeStringGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(30) switch
    {
        < 4 => new("SETBIT", Key(), Bit(), OneOf("0", "1", "1")),
        < 7 => new("SETRANGE", Key(), Byte(), Value()),
        < 9 => new("APPEND", Key(), Value()),
        < 12 => new(["BITFIELD", Key(), .. SeveralGroups(3, Field)]),
        < 13 => new("BITFIELD_RO", Key(), "GET", "i64", Bit()),
        < 14 => new("GETBIT", Key(), Bit()),
        < 16 => new("GETRANGE", Key(), Byte(), OneOf("-1", Byte())),
        < 18 => new(["BITCOUNT", Key(), .. Maybe(Range())]),
        < 20 => new(["BITPOS", Key(), OneOf("0", "1"), .. Maybe(OneOf(Range(), [Byte()]))]),
        < 22 => new(["BITOP", OneOf("AND", "OR", "XOR", "NOT"), Key(), .. Several(3, Key)]),
        < 23 => new(["SET", Key(), Value(), .. Maybe(OneOf("GET", "NX", "XX", "KEEPTTL"))]),
        < 24 => new(["MGET", .. Several(3, Key)]),
        < 25 => OneOf<Step>(new("GETDEL", Key()), new("GETSET", Key(), Value()), new("GETEX", Key(), "PERSIST")),
        < 26 => OneOf<Step>(new("INCR", Key()), new("INCRBYFLOAT", Key(), "1")),
        < 27 => OneOf<Step>(new("LPUSH", Key(), "e"), new("SMEMBERS", Key()), new("SORT", Key())),
        < 28 => new Step("SCAN", "0", "COUNT", "1000", "TYPE", "string").ScanPage(),
        _ => new("STRLEN", Key()),
    };

    public override Step ReadAll(string key) => new("GET", key);

    private int Offset() => Random.Next(3) == 0
        ? Random.Next(8 * Chunks.Bytes)
        : (Random.Next(1, 8) * Chunks.Bytes) + Random.Next(-9, 2);

    private string Byte() => $"{Offset()}";

    private string Bit() => $"{(8 * Offset()) + Random.Next(8)}";

    private string[] Range() => OneOf<string[]>([Byte(), OneOf("-1", Byte())], [Bit(), Bit(), "BIT"]);

    private string Value() => Random.Next(3) == 0 ? new(OneOf('\0', 'v', '\u00ff'), Random.Next(3_000)) : Word();

    private string[] Field() => OneOf<string[]>(
        ["GET", "u63", Bit()], ["SET", "i64", Bit(), Number(-9, 9)], ["INCRBY", "u13", Bit(), Number(1, 99)]);
}
