namespace KvStore.Commands.Tests.Differential;

/// <summary>One stream whose groups fall behind its trims and deletions, and are looked at often.</summary>
internal sealed class GroupLagGenerator(Random random) : CommandGenerator(random)
{
    private int _last = 1;

    private static string Stream => Keys[0];

    public override Step Next() => Random.Next(24) switch
    {
        < 8 => new("XADD", Stream, $"{++_last}", "f", "v"),
        < 12 => new("XREADGROUP", "GROUP", Group(), "c", "COUNT", Number(1, 3), "NOACK", "STREAMS", Stream, ">"),
        12 => new("XTRIM", Stream, "MAXLEN", Number(0, 8)),
        13 => new("XDEL", Stream, Id()),
        14 => new("XGROUP", OneOf("CREATE", "CREATE", "SETID"), Stream, Group(), OneOf("0", "$", Id())),
        15 when Random.Next(4) == 0 => new("XSETID", Stream, $"{++_last}", "ENTRIESADDED", $"{_last}"),
        _ => ReadAll(Stream),
    };

    public override Step ReadAll(string key) => new("XINFO", "GROUPS", key);

    private string Id() => Number(Math.Max(1, _last - 8), _last);

    private string Group() => OneOf("g", "g2");
}
