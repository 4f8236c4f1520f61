using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Slots;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Reaches the groups of a backup with a connection to one node of each.</summary>
internal sealed class DialedCluster(CommandLine line, Terminal terminal, NodeConnection asked)
    : BackupCluster(terminal.Time, line.Timeout), IDisposable
{
    private const string OnlyGroup = "";

    private readonly Dictionary<string, NodeConnection> _connections = new(StringComparer.Ordinal);
    private ClusterLayout? _layout;

    public override async Task<IReadOnlyList<RangePart>> ListPartsAsync()
    {
        _layout = await ClusterLayout.AskIfSeveralAsync(asked, line.Endpoint!);
        return _layout is null
            ? [new(Range: null, OnlyGroup, Division: 0)]
            : [.. Enumerable.Range(0, RangeSet.Ranges).SelectMany(_layout.PartsOf)];
    }

    public override async Task<Reply> SendAsync(string? group, params string[] command)
    {
        if (group is null or OnlyGroup)
            return await asked.SendAsync(command);
        try
        {
            if (!_connections.TryGetValue(group, out var connection))
                _connections[group] = connection = await _layout!.Groups.First(g => g.Name == group).ConnectAsync(line);
            var reply = await connection.SendAsync(command);
            return reply.IsError && reply.ToString().StartsWith("LOADING", StringComparison.Ordinal)
                ? throw new BackupInterruptedException($"group {group}: {reply}")
                : reply;
        }
        catch (NoConnectionException error)
        {
            throw new BackupInterruptedException(error.Message);
        }
    }

    public override Task PauseAsync(TimeSpan pause) => terminal.Pause(pause);

    public void Dispose() => ForgetNodes();

    protected override void ForgetNodes()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
        _connections.Clear();
    }
}
