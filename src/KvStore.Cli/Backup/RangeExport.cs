using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Core.Slots;

namespace KvStore.Cli.Backup;

/// <summary>
/// Backs up a cluster of several groups, range by range in ascending order. All pages of a group's part come from one
/// node that serves it throughout. If keys of the range move or the node fails, the range is removed and read again.
/// </summary>
internal sealed class RangeExport(CommandLine line, Terminal terminal, NodeConnection asked, ClusterLayout layout)
    : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<string, NodeConnection> _connections = new(StringComparer.Ordinal);
    private ClusterLayout _layout = layout;

    /// <summary>Writes all ranges, and returns the number of keys.</summary>
    /// <exception cref="NoConnectionException">A range could not be read within <c>--timeout</c>.</exception>
    public async Task<long> WriteAsync(BackupWriter file, Progress progress)
    {
        var keys = 0L;
        for (var range = 0; range < RangeSet.Ranges; range++)
        {
            var before = keys;
            keys += await WriteRangeAsync(file, range, count => progress.Show($"{before + count} keys"));
        }
        return keys;
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private static bool MayPass(Exception error) => error is NoConnectionException or InvalidReplyException
        || (error is RefusedException && error.Message.Split(' ')[0] is "TRYAGAIN" or "LOADING");

    private async Task<long> WriteRangeAsync(BackupWriter file, int range, Action<long> report)
    {
        var start = file.Mark();
        // From the first failure, because copying a large range may itself take longer than the timeout.
        long? failedAt = null;
        while (true)
        {
            var parts = _layout.PartsOf(range).ToList();
            try
            {
                var keys = new KeyCounter();
                foreach (var part in parts)
                    await CopyAsync(part, file, keys, report);
                return keys.Count;
            }
            catch (Exception error) when (MayPass(error))
            {
                failedAt ??= terminal.Time.GetTimestamp();
                if (terminal.Time.GetElapsedTime(failedAt.Value) >= line.Timeout)
                    throw new NoConnectionException($"no backup was made: slots {RangeSet.Of(range)}: {error.Message}");
            }
            file.Rewind(start);
            foreach (var part in parts)
            {
                if (_connections.Remove(part.Group, out var failed))
                    failed.Dispose();
            }
            await terminal.Pause(RetryInterval);
            _layout = await ClusterLayout.AskAsync(asked, line.Endpoint!);
        }
    }

    private async Task CopyAsync(RangePart part, BackupWriter file, KeyCounter keys, Action<long> report)
    {
        var owner = _layout.Groups.First(group => group.Name == part.Group);
        if (!_connections.TryGetValue(owner.Name, out var connection))
            _connections[owner.Name] = connection = await owner.ConnectAsync(line);
        var cursor = "0";
        do
        {
            var page = ExportPage.Read(await connection.AskAsync(part.CommandFor(cursor)));
            file.Write(page, keys);
            report(keys.Count);
            cursor = page.Next;
        }
        while (cursor != "0");
    }
}
