using KvStore.Cli.Import.Follow;

namespace KvStore.Cli.Export.Follow;

/// <summary>Measures the lag: the time since the newest end of the log that the target has reached.</summary>
internal sealed class ExportLag(long currentAtMs, LargeKeys large, FollowOutput output)
{
    /// <summary>If the follower is more rounds behind, its lag is overstated until it has come closer.</summary>
    private const int MaxGoals = 1024;

    private const long CaughtUpMs = 1000;

    private readonly List<(long AtMs, SourcePosition End)> _goals = [];
    private readonly LagLine _line = new(output.Terminal, output.Progress);
    private long? _listedAtMs;

    /// <inheritdoc cref="ExportCheckpoint.CurrentAtMs"/>
    public long CurrentAtMs { get; private set; } = currentAtMs;

    /// <summary>The keys that were reported since the connections were opened.</summary>
    public long Keys { get; set; }

    /// <summary>Whether all keys have been listed, and the large ones among them copied.</summary>
    public bool IsComplete => _listedAtMs is { } listedAtMs && !(large.StaleSinceMs < listedAtMs);

    /// <summary>Takes the end of the log, which was read after the target's time.</summary>
    public void Begin(long nowMs, SourcePosition end)
    {
        if (_goals.Count == MaxGoals)
            _goals.RemoveAt(0);
        _goals.Add((nowMs, end));
    }

    /// <summary>Takes each database's position. Returns whether the target has become more current.</summary>
    public bool Reach(List<SourcePosition> positions)
    {
        var last = _goals.FindLastIndex(goal => positions.TrueForAll(position => position.HasReached(goal.End)));
        if (last < 0)
            return false;
        CurrentAtMs = _goals[last].AtMs;
        _listedAtMs ??= CurrentAtMs;
        _goals.RemoveRange(0, last + 1);
        return true;
    }

    /// <summary>Call it when the keys are listed again.</summary>
    public void Restart() => _listedAtMs = null;

    public async Task ShowAsync(ExportTarget target, Func<Task<string?>> findAbsence)
    {
        if (!_line.IsDue)
            return;
        var nowMs = await target.Node.NowMsAsync();
        var text = _listedAtMs is null ? $"{Keys} keys copied" : $"lag {Seconds(CurrentAtMs)}";
        if (large.StaleSinceMs is { } staleMs)
        {
            text += $", {large.Waiting} large {(large.Waiting == 1 ? "key" : "keys")} "
                + (staleMs == 0 ? "to copy" : $"up to {Seconds(staleMs)} behind");
        }
        // An absent node may have writes that the log does not show.
        var absence = await findAbsence();
        var isCaughtUp = absence is null && IsComplete && nowMs - CurrentAtMs <= CaughtUpMs;
        _line.Show(absence is null ? text : $"{text}, but {absence}", isCaughtUp);

        string Seconds(long sinceMs) => $"{(nowMs - sinceMs) / 1000.0:0.0} s";
    }
}
