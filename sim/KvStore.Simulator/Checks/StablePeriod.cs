using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks;

/// <summary>A time in which one node of each group takes the writes, keeps them, and outranks earlier ones.</summary>
/// <param name="From">When it begins.</param>
/// <param name="IsFirst">Whether nothing was written before.</param>
internal sealed record StablePeriod(TimeSpan From, bool IsFirst)
{
    public TimeSpan Until { get; set; } = TimeSpan.MaxValue;

    /// <summary>
    /// The part of a key's history that must be linearizable. The key's state is known from the start of the first
    /// period, and in a later one from its first SET. Calls that began before then may still take effect, but their
    /// replies are not judged.
    /// </summary>
    public List<KeyCall> HistoryOf(List<KeyCall> calls)
    {
        var set = IsFirst ? null : calls.Find(
            call => call is { IsBlindWrite: true, Arguments: ["SET", ..] } && call.Call >= From && call.Return < Until);
        if (set is null && !IsFirst)
            return [];
        var (from, knownFrom) = (set?.Call ?? From, set?.Return ?? From);
        return
        [
            .. calls.Where(call => call.Call < Until && !(call.Return < from))
                .Select(call => call.Until(call.Call > knownFrom || ReferenceEquals(call, set) ? Until : from))
                .Where(static call => call.IsKnown || !call.IsRead),
        ];
    }
}
