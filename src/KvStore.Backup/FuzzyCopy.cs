using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>
/// Copies the live entries where no exact copy can be had: each is as it was when its page was read. If keys of a range
/// move or its node fails, the range is read again.
/// </summary>
/// <param name="cluster">The nodes.</param>
/// <param name="begin">Called before each attempt at a range, whose earlier records are then void.</param>
/// <param name="add">Takes the records of a page.</param>
internal sealed class FuzzyCopy(BackupCluster cluster, Action<int?> begin, Func<ReadOnlyMemory<byte>, Task> add)
{
    public async Task ReadAsync()
    {
        foreach (var range in (await cluster.ListPartsAsync()).Select(static part => part.Range).Distinct())
            await cluster.RetryAsync(() => ReadRangeAsync(range));
    }

    private async Task ReadRangeAsync(int? range)
    {
        begin(range);
        // The cluster may have gained its second group since the start, or lost it.
        var parts = (await cluster.ListPartsAsync()).Select(part => part with { Range = part.Range ?? range });
        foreach (var part in parts.Where(part => range is null || part.Range == range))
        {
            try
            {
                await ReadPagesAsync(part.Group, part.CommandFor, static records => records);
            }
            catch (BackupRefusedException error) when (error.IsOfEarlierRelease && part.Range is null)
            {
                await ReadWithoutFormatAsync(part.Group);
            }
        }
    }

    // Storage keys came with hashes. A node of the release before exports keys as its clients gave them.
    private async Task ReadWithoutFormatAsync(string group)
    {
        var hasPlainKeys = await cluster.SendAsync(group, "HLEN", "") is { IsError: true } reply
            && reply.ToString().StartsWith("ERR unknown command", StringComparison.Ordinal);
        await ReadPagesAsync(
            group,
            static cursor => ["KVDATA", "EXPORT", cursor],
            records => hasPlainKeys ? BackupKeys.FromPlain(records.Span) : BackupKeys.FromHashesOnly(records.Span));
    }

    private async Task ReadPagesAsync(
        string group, Func<string, string[]> commandFor, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> convert)
    {
        var cursor = "0";
        do
        {
            var page = ExportPage.Read(await cluster.AskAsync(group, commandFor(cursor)));
            await add(convert(page.Records));
            cursor = page.Next;
        }
        while (cursor != "0");
    }
}
