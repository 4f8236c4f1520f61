using KvStore.Commands.Views.Health;

namespace KvStore.Commands.Views;

/// <summary>How far back a node's history reaches.</summary>
/// <param name="Seconds">The age of its oldest restorable moment; 0 without history.</param>
/// <param name="RetentionSeconds">The configured time.</param>
/// <param name="ShortenedBy">The limit that has cut it to less than half of that; null for none.</param>
public readonly record struct HistorySpan(long Seconds, long RetentionSeconds, string? ShortenedBy)
{
    /// <summary>The limit <c>kv.history.max-size</c>.</summary>
    public const string Size = "size";

    /// <summary>The free space of the disk.</summary>
    public const string Room = "room";

    /// <summary>The finding; null unless it is shortened.</summary>
    public Concern? Concern => ShortenedBy is null ? null : new(
        "history",
        $"the history reaches back {Seconds} s of {RetentionSeconds} s, because "
            + (ShortenedBy == Room ? "the disk lacks room for more" : "it has reached its size limit"),
        $"{(ShortenedBy == Room ? "enlarge the disk" : "raise kv.history.max-size")}, or lower kv.history.retention")
    {
        // Any busy node reaches the default size.
        IsAdvice = ShortenedBy == Size,
    };
}
