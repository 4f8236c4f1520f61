using KvStore.Cli.Errors;
using KvStore.Cli.Import.Redis;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Import.Follow;

/// <summary>Shows how far the target is behind: in place on a terminal, and otherwise as lines for a log.</summary>
internal sealed class LagReport(SourceNode source, Terminal terminal, Progress progress)
{
    private const long IntervalMs = 1000;
    private const int SamplesPerLine = 5;

    private long _nextMs;
    private long _samples;
    private long? _lastOffset;
    private bool _wasCaughtUp;

    /// <summary>Returns whether the target has all that the source had a second before the last sample.</summary>
    public async Task<bool> UpdateAsync(long applied)
    {
        if (Environment.TickCount64 < _nextMs)
            return _wasCaughtUp;
        var info = await SourceInfo.AskAsync(source);
        var offset = info.Offset;
        // It would wait for this replica's acknowledgement, and might be killed before it has saved.
        if (info.IsShuttingDown && applied >= offset)
            throw new NoConnectionException("the source is shutting down");
        var isCaughtUp = applied >= (_lastOffset ?? offset);
        var text = $"lag {offset - applied} bytes; "
            + (isCaughtUp ? "caught up: to switch, stop the writers and run --finish" : "catching up");
        if (terminal.IsInteractive)
            progress.Show(text);
        else if (_samples++ % SamplesPerLine == 0 || isCaughtUp != _wasCaughtUp)
            terminal.WriteLine(text);
        (_nextMs, _lastOffset, _wasCaughtUp) = (Environment.TickCount64 + IntervalMs, offset, isCaughtUp);
        return isCaughtUp;
    }
}
