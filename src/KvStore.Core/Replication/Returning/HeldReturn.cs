namespace KvStore.Core.Replication.Returning;

/// <summary>The writes that a replica had and the majority lacked, when it learned that it was forgotten.</summary>
public sealed class HeldReturn
{
    internal HeldReturn(ReturnItem item, HeldPages pages) => (Item, Pages) = (item, pages);

    /// <summary>Its identity and state.</summary>
    public ReturnItem Item { get; internal set; }

    /// <summary>The size of its logged writes.</summary>
    public long Bytes => Pages.Bytes;

    /// <summary>True once a snapshot has made the copy of its values begin again.</summary>
    internal bool IsCopyRepeated { get; set; }

    /// <summary>Empty while it <see cref="IsInKeyspace"/>.</summary>
    internal HeldPages Pages { get; set; }

    /// <summary>True while only the old keyspace has the values.</summary>
    internal bool IsInKeyspace => Item.Pages == ReturnItem.InKeyspace;

    /// <summary>Its writes while it <see cref="IsInKeyspace"/>. After a restart they must be found again.</summary>
    internal IEnumerable<HeldWrite>? Outline { get; set; }

    /// <summary>The memory that its <see cref="Outline"/> takes.</summary>
    internal long OutlineBytes { get; set; }

    /// <summary>True if its values are set aside straight from the old keyspace, since a copy would not fit.</summary>
    internal bool IsTooLarge { get; init; }

    internal IEnumerable<HeldWrite> Writes => Outline ?? Pages.Writes;

    /// <summary>True while the values have yet to be copied into the log.</summary>
    internal bool NeedsCopy => IsInKeyspace && !IsTooLarge;

    internal IEnumerable<LogItem> Items => Pages.Items.Append(Item);
}
