namespace KvStore.Crossing.Tests.Judging;

/// <summary>Compares and describes replies, which may have hundreds of megabytes.</summary>
internal static class Replies
{
    private const int ShownLength = 200;
    private const int ShownItems = 8;

    /// <summary>The errors by which a node says that something does not fit.</summary>
    private static readonly string[] Refusals =
    [
        "OOM ", "MISCONF ", "reply exceeds", "ERR transaction of ", "ERR request of ", "not enough memory",
        "SWAPDB can rewrite at most",
    ];

    public static bool IsRefusal(RespValue reply) => IsErrorWith(reply, Refusals);

    /// <summary>Whether a request was refused because it needs the keys of several groups at once.</summary>
    public static bool IsAcrossGroups(RespValue reply) => IsErrorWith(reply, "CROSSSLOT", "on several groups");

    /// <summary>Errors are compared by their codes. The differential tests compare their texts.</summary>
    public static bool AreSame(RespValue ours, RespValue theirs)
    {
        if (ours.Type != theirs.Type || ours.Items?.Count != theirs.Items?.Count)
            return false;
        if (ours.IsError)
            return ours.Text!.Split(' ')[0] == theirs.Text!.Split(' ')[0];
        return ours.Items is null
            ? ours.Text == theirs.Text
            : ours.Items.Zip(theirs.Items!).All(static pair => AreSame(pair.First, pair.Second));
    }

    /// <summary>Sorts the groups of an array by their first strings, without quoting them.</summary>
    public static RespValue Sorted(RespValue reply, int groupSize) => reply.Items is null ? reply : reply with
    {
        Items =
        [
            .. reply.Items.Chunk(groupSize)
                .OrderBy(static group => group[0].Text, StringComparer.Ordinal)
                .SelectMany(static group => group),
        ],
    };

    public static string Describe(string[] command) =>
        string.Join(' ', command.Take(2 * ShownItems).Select(static word => Cut(word, 40)));

    public static string Describe(RespValue reply) => reply.Items is { } items
        ? $"{items.Count} items [{string.Join(' ', items.Take(ShownItems).Select(Describe))}]"
        : reply.Type + (reply.Text is null ? "null" : Cut(reply.Text, reply.IsError ? 2 * ShownLength : 40));

    /// <summary>Names the first items of two arrays that differ, since a description may end before them.</summary>
    public static string DescribeDifference(RespValue ours, RespValue theirs) =>
        (ours.Items ?? []).Zip(theirs.Items ?? [], Enumerable.Range(0, int.MaxValue))
            .Where(static item => !AreSame(item.First, item.Second))
            .Select(static item => $"\n  item {item.Third}: {Describe(item.First)}, not {Describe(item.Second)}")
            .FirstOrDefault("");

    private static bool IsErrorWith(RespValue reply, params string[] texts) =>
        reply.IsError && Array.Exists(texts, text => reply.Text!.Contains(text, StringComparison.Ordinal));

    private static string Cut(string text, int length) =>
        text.Length <= length ? RespValue.Quote(text) : $"{RespValue.Quote(text[..length])}...({text.Length} bytes)";
}
