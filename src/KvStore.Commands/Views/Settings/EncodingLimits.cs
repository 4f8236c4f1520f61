namespace KvStore.Commands.Views.Settings;

/// <summary>
/// The sizes at which Redis changes how it lays out a value. Here each collection has one layout, so they only decide
/// what OBJECT ENCODING reports, where approximate trimming of a stream stops, and when a HyperLogLog becomes dense.
/// Used on the store's turn.
/// </summary>
internal sealed class EncodingLimits
{
    private long _listSize = -2;
    private long _listCompressDepth;

    public long HashEntries { get; private set; } = 512;

    public long HashValueBytes { get; private set; } = 64;

    public long IntsetEntries { get; private set; } = 512;

    public long SetEntries { get; private set; } = 128;

    public long SetValueBytes { get; private set; } = 64;

    /// <summary>A positive setting limits the elements, and -1 to -5 stand for 4 to 64 KiB.</summary>
    public (long Entries, int Bytes) List =>
        _listSize >= 0 ? (Math.Max(1, _listSize), 8192) : (long.MaxValue, 2048 << (int)Math.Min(-_listSize, 5));

    public long SortedSetEntries { get; private set; } = 128;

    public long SortedSetValueBytes { get; private set; } = 64;

    public long StreamNodeEntries { get; private set; } = 100;

    public long StreamNodeBytes { get; private set; } = 4096;

    public long SparseHyperLogLogBytes { get; private set; } = 3000;

    public IEnumerable<Setting> Settings => Unshared.Select(
        static setting => setting.Shared(setting.Name.Replace("ziplist", "listpack", StringComparison.Ordinal)));

    private IEnumerable<Setting> Unshared =>
    [
        // Redis 7.0 renamed ziplist to listpack, and accepts both.
        .. OfPacking("listpack"),
        .. OfPacking("ziplist"),
        Setting.Number("list-compress-depth", 0, int.MaxValue, () => _listCompressDepth, v => _listCompressDepth = v),
        Count("set-max-intset-entries", () => IntsetEntries, v => IntsetEntries = v),
        Count("set-max-listpack-entries", () => SetEntries, v => SetEntries = v),
        Count("set-max-listpack-value", () => SetValueBytes, v => SetValueBytes = v),
        Count("stream-node-max-entries", () => StreamNodeEntries, v => StreamNodeEntries = v),
        Setting.Memory("stream-node-max-bytes", () => StreamNodeBytes, v => StreamNodeBytes = v),
        Setting.Memory("hll-sparse-max-bytes", () => SparseHyperLogLogBytes, v => SparseHyperLogLogBytes = v),
    ];

    private IEnumerable<Setting> OfPacking(string packing) =>
    [
        Count($"hash-max-{packing}-entries", () => HashEntries, v => HashEntries = v),
        Count($"hash-max-{packing}-value", () => HashValueBytes, v => HashValueBytes = v),
        Count($"zset-max-{packing}-entries", () => SortedSetEntries, v => SortedSetEntries = v),
        Setting.Memory($"zset-max-{packing}-value", () => SortedSetValueBytes, v => SortedSetValueBytes = v),
        Setting.Number($"list-max-{packing}-size", int.MinValue, int.MaxValue, () => _listSize, v => _listSize = v),
    ];

    private static Setting Count(string name, Func<long> read, Action<long> write) =>
        Setting.Number(name, 0, long.MaxValue, read, write);
}
