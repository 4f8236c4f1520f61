using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>The options of <see cref="KvPublishCommand"/>.</summary>
/// <param name="DeadlineMs">The key's deadline afterwards; 0 for none, and null to leave it to the commands.</param>
/// <param name="NeedsAbsent">The key must not exist.</param>
/// <param name="AfterMs">The key must have this deadline, which its previous part has left.</param>
/// <param name="SinceClock">No write to the key may be above this clock, not even a collected tombstone.</param>
internal readonly record struct PublishCondition(long? DeadlineMs, bool NeedsAbsent, long? AfterMs, ulong? SinceClock)
{
    /// <summary>The reply if <see cref="IsInDoubt"/>. A repeat with the same mark would not help.</summary>
    public const string InDoubt = "ERR this node cannot tell whether a client has deleted the key since the restore "
        + "began, because of a restart, a slot move or too many deletions; not applied. Wait for any rebalance, "
        + "and run the restore again, which also brings back the keys that were deleted before it";

    /// <summary>UNCOLLECTED: only collected tombstones count, since the commands compare the stored versions.</summary>
    private bool IgnoresStored { get; init; }

    /// <summary>Makes the node remember more deletions, because a mark is in use.</summary>
    public static void KeepDeletions(ref readonly CommandContext context) =>
        context.Replica.Data.Collected.Extend(context.Memory.CollectedKeysBytes, context.Replica.ElapsedMs);

    /// <summary>Reads the arguments from an index on; null if they are malformed.</summary>
    public static PublishCondition? Parse(ref readonly CommandContext context, int at)
    {
        var options = default(PublishCondition);
        if (TimeAt(in context, at, "PXAT"u8) is { } deadlineMs)
            (options, at) = (options with { DeadlineMs = deadlineMs }, at + 2);
        if (at + 2 == context.Count && TimeAt(in context, at, "AFTER"u8) is { } afterMs)
            return options with { AfterMs = afterMs };
        if (at < context.Count && context.Is(at, "ABSENT"u8))
            (options, at) = (options with { NeedsAbsent = true }, at + 1);
        if (at == context.Count)
            return options;
        var ignoresStored = context.Is(at, "UNCOLLECTED"u8);
        var takesMarks = ignoresStored || context.Is(at, "UNCHANGED"u8);
        return takesMarks && at + 1 < context.Count && OwnClock(in context, at + 1) is { } clock
            ? options with { SinceClock = clock, IgnoresStored = ignoresStored }
            : null;
    }

    /// <summary>Whether the commands may run, unless it <see cref="IsInDoubt"/>.</summary>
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
        if (SinceClock is { } clock && HasChangedSince(in context, key.ToArray(), clock))
            return false;
        return !NeedsAbsent || deadlineMs is null;
    }

    /// <summary>Whether the key may have had a deletion since the mark, of which this node has no trace.</summary>
    public bool IsInDoubt(ref readonly CommandContext context, scoped StorageKey key) =>
        SinceClock is { } clock && !context.Replica.Data.Collected.IsCompleteSince(key.ToArray(), clock);

    private bool HasChangedSince(ref readonly CommandContext context, byte[] name, ulong clock)
    {
        var data = context.Replica.Data;
        KeepDeletions(in context);
        if (data.Collected.HasAnySince(name, clock))
            return true;
        if (IgnoresStored)
            return false;
        return data.NewestVersion(name).Clock > clock || data.Live.RuleOf(name).Version.Clock > clock;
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
