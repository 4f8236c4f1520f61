using KvStore.Core.Log;

namespace KvStore.Core.Replication.LogItems;

/// <summary>Reads the items of a log, one by one.</summary>
public abstract class LogItemSink : ILogSink
{
    /// <summary>Takes the next item. It may keep what the item points to.</summary>
    public abstract void Apply(LogItem item);

    /// <inheritdoc/>
    public ItemCounts Apply(ReadOnlyMemory<byte> items, int version)
    {
        var counts = default(ItemCounts);
        foreach (var item in LogItemCodec.ReadAll(items))
        {
            counts += new ItemCounts(1, (item as MutationsItem)?.Message.Count ?? 0, (item as EntriesItem)?.Count ?? 0);
            Apply(FirstFormat.Convert(item, version));
        }
        return counts;
    }

    /// <inheritdoc/>
    public virtual bool TrySkipTo(ReadOnlyMemory<byte> items) => false;
}
