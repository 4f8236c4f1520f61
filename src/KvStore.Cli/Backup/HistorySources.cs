using KvStore.Backup;
using KvStore.Backup.Archive;
using KvStore.Backup.Storage;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.History;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>The histories that a command line names: those of its words, or else the running cluster's.</summary>
internal sealed class HistorySources : IDisposable
{
    private readonly List<IHistorySource> _all = [];
    private readonly List<IDisposable> _opened = [];

    public IReadOnlyList<IHistorySource> All => _all;

    public IEnumerable<IObjectStore> Archives => _opened.OfType<IObjectStore>();

    public async Task OpenAsync(CommandLine line)
    {
        foreach (var word in line.Data!.Words)
            await (ObjectStore.IsBucket(word) ? AddArchiveAsync(word) : AddFolderAsync(word));
        if (line.Data.Words.Count > 0)
            return;
        foreach (var node in (await ClusterLayout.AskAsync(line)).Nodes)
            _all.Add(OptionalNode.Of(node.Name, SenderTo(node, line)));
    }

    public void Dispose() => _opened.ForEach(static opened => opened.Dispose());

    // A node's folder, or one that contains such folders, as that of a local cluster does.
    private async Task AddFolderAsync(string folder)
    {
        if (!Directory.Exists(folder))
            throw new FailedException($"there is no folder {folder}");
        if (await TryAddAsync(folder))
            return;
        var hasAny = false;
        foreach (var inner in Directory.GetDirectories(folder).Order(StringComparer.Ordinal))
            hasAny |= await TryAddAsync(inner);
        if (!hasAny)
            await AddArchiveAsync(folder);
    }

    private async Task AddArchiveAsync(string location)
    {
        var store = ObjectStore.Open(location);
        _opened.Add(store);
        var chains = await ArchiveHistory.OpenAsync(store, CancellationToken.None);
        if (chains.Count == 0)
            throw new FailedException($"{location} has no node's log; a backup is restored without --until");
        _all.AddRange(chains);
    }

    private async Task<bool> TryAddAsync(string folder)
    {
        var source = new FolderHistory(folder);
        var hasFiles = (await source.ListAsync(CancellationToken.None)).Count > 0;
        if (hasFiles)
            _all.Add(source);
        return hasFiles;
    }

    private NodeSender SenderTo(GroupNode node, CommandLine line)
    {
        NodeConnection? connection = null;
        return async (command, _) =>
        {
            try
            {
                if (connection is null)
                    _opened.Add(connection = await node.ConnectIfReachableAsync(line));
                return await connection.SendAsync(command);
            }
            catch (NoConnectionException error)
            {
                throw new IOException(error.Message, error);
            }
        };
    }
}
