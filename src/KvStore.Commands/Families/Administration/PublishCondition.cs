using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Administration;

/// <summary>The options of <see cref="KvPublishCommand"/>.</summary>
/// <param name="DeadlineMs">The key's deadline afterwards; 0 for none, and null to leave it to the commands.</param>
/// <param name="NeedsAbsent">The key must not exist.</param>
/// <param name="AfterMs">The key must have this deadline, which its previous part has left.</param>
/// <param name="SinceClock">No write to the key may be above this clock.</param>
internal readonly record struct PublishCondition(long? DeadlineMs, bool NeedsAbsent, long? AfterMs, ulong? SinceClock)
{
    /// <summary>Reads the arguments from an index on; null if they are malformed.</summary>
    public static PublishCondition? Parse(ref readonly CommandContext context, int at)
    {
        var options = default(PublishCondition);
        if (TimeAt(in context, at, "PXAT"u8) is { } deadlineMs)
            (options, at) = (options with { DeadlineMs = deadlineMs }, at + 2);
        if (at == context.Count)
            return options;
        if (at + 1 == context.Count)
            return context.Is(at, "ABSENT"u8) ? options with { NeedsAbsent = true } : null;
        if (at + 2 == context.Count && TimeAt(in context, at, "AFTER"u8) is { } afterMs)
            return options with { AfterMs = afterMs };
        return context.Is(at, "UNCHANGED"u8) && OwnClock(in context, at + 1) is { } clock
            ? options with { SinceClock = clock }
            : null;
    }

    /// <summary>Whether the commands may run.</summary>
    /// <param name="context">Has the key's database selected.</param>
    /// <param name="key">The key.</param>
    public bool Holds(ref readonly CommandContext context, scoped StorageKey key)
    {
        long? deadlineMs = context.Keyspace.TryGetExpiry(key.Key, out var ms) ? ms : null;
        if (AfterMs is { } afterMs)
            return deadlineMs == afterMs;
        // An interrupted restore has left it, and not a client.
        if (StagedCommands.IsUnfinished(deadlineMs ?? 0))
            return true;
        var (data, name) = (context.Replica.Data, key.ToArray());
        return SinceClock is { } clock
            ? data.NewestVersion(name).Clock <= clock && data.Live.RuleOf(name).Version.Clock <= clock
            : !NeedsAbsent || deadlineMs is null;
    }

    private static long? TimeAt(ref readonly CommandContext context, int at, ReadOnlySpan<byte> option) =>
        at + 1 < context.Count && context.Is(at, option) && AsciiInteger.TryParse(context[at + 1], out var ms)
        && ms >= 0
            ? ms
            : null;

    // A group without a mark has got all its keys since, so each counts as changed.
    private static ulong? OwnClock(ref readonly CommandContext context, int first)
    {
        var own = 0UL;
        for (var i = first; i < context.Count; i++)
        {
            var at = context[i].LastIndexOf((byte)'=');
            var digits = context[i][(at + 1)..];
            if (at < 0 || !ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var clock))
                return null;
            if (Encoding.UTF8.GetString(context[i][..at]) == context.Replica.Groups.Name)
                own = clock;
        }
        return own;
    }
}
