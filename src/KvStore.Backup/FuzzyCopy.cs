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
            await ReadPagesAsync(part);
    }

    private async Task ReadPagesAsync(RangePart part)
    {
        var cursor = "0";
        do
        {
            var page = ExportPage.Read(await cluster.AskAsync(part.Group, part.CommandFor(cursor)));
            await add(page.Records);
            cursor = page.Next;
        }
        while (cursor != "0");
    }
}
