namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// The servers' clocks differ, so times are masked, and an entry is either idle for days or not at all. Commands in
/// which a damaged argument could become a short idle time or an approximate threshold keep their arguments.
/// </summary>
internal sealed class StreamGenerator(Random random) : CommandGenerator(random)
{
    private const string Max = "18446744073709551615";
    private const string OneDayMs = "86400000";
    private const string TwoDaysMs = "172800000";

    private static readonly RespValue Masked = new(':', "?");
    private static readonly string?[] MaskedFields = ["idle", "inactive", "radix-tree-keys", "radix-tree-nodes"];

    // Rises slowly, so that most new ids are accepted and most other ids are near existing ones.
    private int _ms = 1;

    public override Step Next() => Random.Next(40) switch
    {
        < 10 => new(["XADD", Stream(), .. Rarely("NOMKSTREAM"), .. Rarely(Trim()), NewId(), .. Fields()]),
        10 => new(["XTRIM", Stream(), .. Trim()]),
        11 => new(["XDEL", Stream(), .. Several(4, Id)]),
        12 => new([OneOf("XRANGE", "XREVRANGE"), Stream(), Bound(), Bound(), .. Count()]),
        13 => new(["XREAD", .. Count(), .. Streams(() => OneOf(Id(), "0", "$"))]),
        < 19 => new(["XREADGROUP", "GROUP", Group(), Consumer(), .. Count(), .. Rarely("NOACK"), .. Streams(GroupId)]),
        < 22 => new(["XGROUP", "CREATE", Stream(), Group(), OneOf("0", "$", Id()), .. Maybe("MKSTREAM"), .. Read()]),
        22 => new(["XGROUP", "SETID", Stream(), Group(), OneOf("-", "$", Id()), .. Read()]),
        23 => new("XGROUP", OneOf("CREATECONSUMER", "DELCONSUMER"), Stream(), Group(), Consumer()),
        24 or 25 => new(["XACK", Stream(), Group(), .. Several(4, Id)]),
        26 => new("XPENDING", Stream(), Group()),
        27 or 28 => Pending(),
        29 or 30 or 31 => Claim(),
        32 or 33 => AutoClaim(),
        34 or 35 => new("XINFO", "GROUPS", Stream()),
        36 => Info("CONSUMERS", Stream(), Group()),
        37 => Info(["STREAM", Stream(), .. Maybe(["FULL", .. Count()])]),
        _ => Rare(),
    };

    public override Step ReadAll(string key) => Info("STREAM", key, "FULL", "COUNT", "0") with
    {
        Normalize = reply => MaskInfo(Keys.Contains(key, StringComparer.Ordinal) ? reply : MaskActive(reply)),
    };

    // For a restored copy: the store's DUMP has no active time.
    private static RespValue MaskActive(RespValue reply) => reply.Items is not { } items ? reply : reply with
    {
        Items = [.. items.Select((item, i) => i > 0 && items[i - 1].Text == "active-time" ? Masked : MaskActive(item))],
    };

    private static Step Info(params string[] arguments) => new(["XINFO", .. arguments]) { Normalize = MaskInfo };

    private static RespValue MaskInfo(RespValue reply) => reply.Items is not { } items ? reply : reply with
    {
        Items =
        [
            .. items.Select((item, i) => item.Type != ':' || item.Text == "-1" ? MaskInfo(item)
                : item.Text!.Length > 9 || (i > 0 && MaskedFields.Contains(items[i - 1].Text)) ? Masked
                : item),
        ],
    };

    private static RespValue MaskIdle(RespValue reply) => reply with
    {
        Items = [.. reply.Items!.Select(static row => row.Items is [var id, var owner, _, var count]
            ? row with { Items = [id, owner, count] }
            : row)],
    };

    private Step Rare() => Random.Next(7) switch
    {
        0 => new("XGROUP", "DESTROY", Stream(), Group()),
        1 => new(["XSETID", Stream(), Id(), .. Maybe("ENTRIESADDED", Number(0, 30)), .. Maybe("MAXDELETEDID", Id())]),
        2 => new(["XTRIM", Stream(), "MAXLEN", "~", OneOf("0", "1000"), .. Maybe("LIMIT", "0")])
        {
            KeepsArguments = true,
        },
        3 => new(["XREAD", "BLOCK", Number(-1, 5), .. Streams(() => OneOf(Id(), "$", ">"))]) { InTransaction = true },
        4 => new("XADD", Key(), OneOf("0", "0-*", $"+0{_ms}- 7", "1-2-3", "1-2-*", "-*"), "f", "v"),
        5 => new("XADD", Keys[^1], "*", "f", "v")
        {
            KeepsArguments = true,
            Replay = static (arguments, id) => new(["XADD", arguments[1], id.Text!, "f", "v"], id),
        },
        _ => new("XLEN", Key()),
    };

    private Step Pending()
    {
        var idle = Rarely("IDLE", OneOf("0", OneDayMs));
        string[] range = [OneOf("-", Bound()), OneOf("+", Bound()), Number(-1, 6), .. Maybe(Consumer())];
        return new(["XPENDING", Stream(), Group(), .. idle, .. range])
        {
            Normalize = MaskIdle,
            KeepsArguments = idle.Length > 0,
        };
    }

    private Step Claim() => new(
    [
        "XCLAIM", Stream(), Group(), Consumer(), MinIdle(), .. Several(5, Id), .. Rarely("IDLE", TwoDaysMs),
        .. Rarely("TIME", OneOf("-5", "1000000000000")), .. Rarely("RETRYCOUNT", Number(-1, 9)), .. Maybe("FORCE"),
        .. Maybe("JUSTID"), .. Rarely("LASTID", Id()),
    ])
    {
        KeepsArguments = true,
    };

    private Step AutoClaim() => new(
        ["XAUTOCLAIM", Stream(), Group(), Consumer(), MinIdle(), OneOf("0", Bound()), .. Count(), .. Maybe("JUSTID")])
    {
        KeepsArguments = true,
    };

    private string[] Streams(Func<string> id)
    {
        var keys = Several(2, Stream);
        return ["STREAMS", .. keys, .. keys.Select(_ => id())];
    }

    private string[] Trim() => OneOf<string[]>(
        ["MAXLEN", .. Maybe("="), Number(0, 12)], ["MINID", .. Maybe("="), Id()], ["MAXLEN", "5", "LIMIT", "1"]);

    private string NewId()
    {
        _ms += Random.Next(3) == 0 ? 1 : 0;
        return OneOf($"{_ms}-*", $"{_ms}-*", $"{_ms}-{Number(0, 2)}", $"{_ms}");
    }

    private string Id() => Number(Math.Max(0, _ms - OneOf(2, 8)), _ms) + OneOf("", "-0", "-1", "-2");

    private string Bound() => OneOf("-", "+", Id(), Id(), "(" + Id(), OneOf("(0-0", $"({Max}-{Max}", "(-", "("));

    private string GroupId() => OneOf(">", ">", ">", "0", Id(), OneOf("$", $"{Max}-{Max}", ">", ">"));

    private string[] Fields() => SeveralGroups(2, () => [Word(), Word()]);

    private string[] Count() => Maybe("COUNT", Number(-1, 4));

    private string[] Read() => Rarely("ENTRIESREAD", Number(-2, 9));

    private string[] Rarely(params string[] arguments) => Random.Next(6) == 0 ? arguments : [];

    private string Stream() => OneOf(Keys[0], Keys[0], Key());

    private string Group() => OneOf("g", "g", "g", "g2", "");

    private string Consumer() => OneOf("c", "cc", "b\u00ff", "");

    private string MinIdle() => OneOf("0", "0", "-1", OneDayMs);
}
