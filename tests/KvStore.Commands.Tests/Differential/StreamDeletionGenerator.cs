namespace KvStore.Commands.Tests.Differential;

/// <summary>Deletes, trims and releases entries that two consumer groups may still need.</summary>
internal sealed class StreamDeletionGenerator(Random random) : Redis8Generator(random)
{
    private const string OnlyReleased = "99999999999999";

    private int _last;

    public override Step Next() => Random.Next(22) switch
    {
        < 4 => Exact(["XADD", Stream(), .. Maybe([.. Rule(), "MAXLEN", "6"]), $"{++_last}-0", "f", Word()]),
        4 => Exact("XGROUP", "CREATE", Stream(), Group(), "0", "MKSTREAM"),
        < 8 => Read(Stream()),
        8 => new(["XDELEX", Stream(), .. Rule(), "IDS", "2", Id(), Id()]),
        9 or 10 or 11 => new(["XACKDEL", Stream(), Group(), .. Rule(), "IDS", "2", Id(), Id()]),
        12 => Exact(["XTRIM", Stream(), .. OneOf<string[]>(["MAXLEN", Number(0, 5)], ["MINID", Id()]), .. Rule()]),
        13 => Exact("XREAD", "STREAMS", Stream(), "+"),
        14 => Exact("XPENDING", Stream(), Group()),
        15 or 16 or 17 => new([
            "XNACK", Stream(), Group(), OneOf("SILENT", "fail", "FATAL"), .. Maybe("FORCE"), "IDS", "2", Id(), Id(),
            .. Maybe(Maybe("RETRYCOUNT", Number(-1, 3)))]),
        18 or 19 => Exact("XPENDING", Stream(), Group(), "IDLE", OnlyReleased, "-", "+", "99"),
        20 => Exact("XCLAIM", Stream(), Group(), "d", OnlyReleased, Id(), Id()),
        _ => ReadAll(Stream()),
    };

    public override Step ReadAll(string key) => new("XRANGE", key, "-", "+");

    private static Step Exact(params string[] arguments) => new(arguments) { KeepsArguments = true };

    // The history creates the consumer in any case, which Redis 8 also does for a read that finds nothing.
    private Step Read(string key) =>
        Exact("xreadgroup", "GROUP", Group(), "c", "COUNT", "3", "STREAMS", key, key, "0", ">");

    private string Stream() => OneOf("s", "s", Key());

    private string Group() => OneOf("g", "h");

    private string Id() => Number(Math.Max(_last - 6, 1), _last + 1);

    private string[] Rule() => OneOf<string[]>([], ["KEEPREF"], ["DELREF"], ["ACKED"], ["acked"]);
}
