namespace KvStore.Bench.Loads;

/// <summary>Data as applications store it: many small collections, or one large one.</summary>
/// <param name="Name">The prefix of its keys.</param>
/// <param name="Title">What the results call it; {0} is the number of keys, and {1} that of each key's members.</param>
/// <param name="Command">The command that adds members.</param>
/// <param name="Member">The arguments for one member, given the numbers of the key and of the member.</param>
internal sealed record Shape(string Name, string Title, string Command, Func<int, int, string> Member)
{
    public static Shape[] Small { get; } =
    [
        new("hashes", "{0:N0} hashes of {1} fields", "HSET", static (k, m) => $"field{m} val-{Number(k, m):D6}"),
        new("sets", "{0:N0} sets of {1} integers", "SADD", static (k, m) => $"{Number(k, m)}"),
        new("zsets", "{0:N0} sorted sets of {1}", "ZADD", static (k, m) => $"{Number(k, m) % 1000} m{m}"),
        new("lists", "{0:N0} lists of {1}", "RPUSH", static (_, m) => $"item{m}"),
    ];

    public static Shape[] Large { get; } =
    [
        new("list", "one list of {1:N0}", "RPUSH", static (_, m) => $"job{m}") { Keys = 1, Members = 2_000_000 },
        new("stream", "one stream of {1:N0}", "XADD", static (k, m) => $"* {Reading(k, m)}")
        {
            Keys = 1,
            Members = 1_000_000,
            MembersAtOnce = 1,
        },
        new("zset", "one sorted set of {1:N0}", "ZADD", static (k, m) => $"{Number(k, m)} member{m}")
        {
            Keys = 1,
            Members = 2_000_000,
        },
    ];

    public int Keys { get; init; } = 200_000;

    public int Members { get; init; } = 10;

    /// <summary>How many members one command adds.</summary>
    public int MembersAtOnce { get; init; } = 10;

    public string Row => string.Format(System.Globalization.CultureInfo.InvariantCulture, Title, Keys, Members);

    /// <summary>Changes the number of small collections, or the size of a large one.</summary>
    public Shape Scaled(Func<int, int> scale) =>
        Keys == 1 ? this with { Members = scale(Members) } : this with { Keys = scale(Keys) };

    /// <summary>Every key gets its first command before any gets its second, so that they all grow together.</summary>
    public IEnumerable<string> Commands() =>
        from members in Enumerable.Range(0, Members).Chunk(MembersAtOnce)
        from key in Enumerable.Range(0, Keys)
        select $"{Command} {Name}:{key} {string.Join(' ', members.Select(member => Member(key, member)))}";

    private static string Reading(int key, int member) => $"sensor {member % 100} value {Number(key, member) % 1000}";

    // Scattered, so that members do not arrive in order.
    private static long Number(int key, int member) => ((10L * key) + member) * 7919 % 1_000_003;
}
