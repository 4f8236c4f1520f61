using KvStore.Core.Replication.Backups;

namespace KvStore.Backup;

/// <summary>
/// Copies all groups side by side, until each has a cut and these cuts give every key one owner. Slots may move
/// meanwhile, because a copy also has the keys that its group is receiving.
/// </summary>
internal sealed class ExactCopy(BackupCluster cluster, SourceCheck sources, string folder, Action<long> report)
    : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public List<GroupCopy> Groups { get; } = [];

    /// <summary>Reads the groups. Returns null, or why the cluster cannot give an exact backup now.</summary>
    public async Task<string?> ReadAsync()
    {
        string? obstacle = null;
        try
        {
            await cluster.RetryAsync(async () => obstacle = await AttemptAsync());
        }
        catch (BackupRefusedException error) when (error.IsTemporary)
        {
            obstacle = error.Message.Split(' ', 2)[^1];
        }
        if (obstacle is not null)
            Discard();
        return obstacle;
    }

    public void Dispose() => Discard();

    private void Discard()
    {
        Groups.ForEach(static group => group.Dispose());
        Groups.Clear();
    }

    private async Task<string?> AttemptAsync()
    {
        Discard();
        try
        {
            return await ReadToCutsAsync();
        }
        finally
        {
            foreach (var group in Groups)
                await group.EndAsync();
        }
    }

    private async Task<string?> ReadToCutsAsync()
    {
        for (long? waitingSince = null; ; await cluster.PauseAsync(PollInterval))
        {
            await FollowOwnersAsync();
            // A group that is done is read on, so that its queue stays short and the cuts lie close together.
            do
                await ReadPagesAsync(Groups);
            while (Groups.Exists(static group => group.State == CopyState.Walking));
            if (await AwaitCutsAsync() is { } obstacle)
                return obstacle;
            if (CopyCut.CoverEachKeyOnce(Groups.ConvertAll(static group => group.Cut!)))
                return null;
            if (cluster.IsOverdue(ref waitingSince))
                return "the groups disagree about the owners of some slots";
        }
    }

    private async Task<string?> AwaitCutsAsync()
    {
        for (long? since = null; Groups.FindAll(static group => group.Cut is null) is [var first, ..] waiting;)
        {
            if (cluster.IsOverdue(ref since))
            {
                return first.State == CopyState.Draining
                    ? "the keys change faster than the backup reads them"
                    : "a node is missing writes of its peers, or is in the middle of a large removal";
            }
            if (waiting.TrueForAll(static group => group.State == CopyState.Current))
                await cluster.PauseAsync(PollInterval);
            await ReadPagesAsync(waiting);
        }
        return null;
    }

    private async Task ReadPagesAsync(List<GroupCopy> groups)
    {
        foreach (var group in groups)
            await group.ReadPageAsync();
        report(Groups.Sum(static group => group.Bytes));
    }

    private async Task FollowOwnersAsync()
    {
        var owners = (await cluster.ListPartsAsync()).Select(static part => part.Group).ToList();
        foreach (var drained in Groups.FindAll(group => !owners.Contains(group.Group)))
        {
            await drained.EndAsync();
            drained.Dispose();
            Groups.Remove(drained);
        }
        var added = owners.Except(Groups.ConvertAll(static group => group.Group), StringComparer.Ordinal).ToList();
        await sources.RunAsync(added);
        Groups.AddRange(added.Select(name => new GroupCopy(cluster, name, folder)));
    }
}
