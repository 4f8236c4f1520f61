namespace KvStore.Commands.Tests.Differential;

/// <summary>INCREX, near its bounds and the limits of its types.</summary>
internal sealed class BoundedIncrementGenerator(Random random) : Redis8Generator(random)
{
    public override Step Next() => Random.Next(10) switch
    {
        0 => new("SET", Key(), OneOf(Integer(), Integer(), Float())),
        1 => new("PEXPIRETIME", Key()),
        2 or 3 => Increment(["BYFLOAT", Float()], Float),
        _ => Increment(Maybe("byint", Integer()), Integer),
    };

    public override Step ReadAll(string key) => new("GET", key);

    private Step Increment(string[] by, Func<string> bound)
    {
        string[][] options =
        [
            by, Maybe("LBOUND", bound()), Maybe("UBOUND", bound()), Maybe("SATURATE"), Maybe(Maybe("ENX")),
            OneOf<string[]>([], ["PERSIST"], ["EXAT", "9000000000"], ["PXAT", "8000000000000"], ["EXAT", "1"]),
        ];
        Random.Shuffle(options);
        return new(["INCREX", Key(), .. options.SelectMany(static option => option)]);
    }

    private string Integer() => Random.Next(6) > 0 ? Number(-9, 9) : $"{OneOf(long.MinValue, long.MaxValue)}";

    private string Float() => Random.Next(12) > 0
        ? OneOf(Integer(), "0.1", "-2.5", "1e3")
        : OneOf("inf", "-inf", "1e4932", "-1e4932");
}
