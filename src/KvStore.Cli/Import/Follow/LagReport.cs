using KvStore.Cli.Printing;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Import.Follow;

/// <summary>Measures and shows how far the target is behind.</summary>
internal sealed class LagReport(SourceNode source, Terminal terminal, Progress progress)
{
    private readonly LagLine _line = new(terminal, progress);
    private long? _lastOffset;

    /// <summary>Returns whether the target has all that the source had a second before the last sample.</summary>
    public async Task<bool> UpdateAsync(long applied)
    {
        if (!_line.IsDue)
            return _line.IsCaughtUp;
        var info = await SourceInfo.AskAsync(source);
        var offset = info.Offset;
        // It would wait for this replica's acknowledgement, and might be killed before it has saved.
        if (info.IsShuttingDown && applied >= offset)
            throw new NoConnectionException("the source is shutting down");
        _line.Show($"lag {offset - applied} bytes", isCaughtUp: applied >= (_lastOffset ?? offset));
        _lastOffset = offset;
        return _line.IsCaughtUp;
    }
}
