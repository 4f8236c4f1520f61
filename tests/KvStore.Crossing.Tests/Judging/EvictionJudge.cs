using System.Globalization;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>
/// Checks that a request evicts at most about what it writes. It may also evict what exceeded the configured limit or
/// the given disk before it, as after a large transaction or a lowered limit. Other files on a disk add nothing.
/// </summary>
internal sealed class EvictionJudge(Plan plan, Deployment deployment, Demand demand)
{
    /// <summary>A small write and its tombstone. Demand counts the large ones.</summary>
    private const int CommandBytes = 256;

    /// <summary>An oracle may need so many times a node's memory for a key.</summary>
    private const int Tolerance = 2;

    // All of these are since the last request.
    private long _demandBefore = demand.Bytes;
    private long _writtenBytes;
    private (long Memory, long Disk) _peakBytes;
    private (long Bytes, long Largest) _evicted;

    private SettingMix Settings => deployment.Settings;

    /// <summary>Call it when a request is over, and its evictions have been judged.</summary>
    public void Reset() => (_demandBefore, _writtenBytes, _peakBytes, _evicted) = (demand.Bytes, 0, default, default);

    /// <summary>Takes the size of the data from a node's INFO.</summary>
    public void Observe(Dictionary<string, string> info)
    {
        _peakBytes = (Math.Max(_peakBytes.Memory, Of("used_memory_dataset")),
            Math.Max(_peakBytes.Disk, Of("disk_data_bytes")));

        long Of(string field) => long.Parse(info.GetValueOrDefault(field, "0"), CultureInfo.InvariantCulture);
    }

    public void AddWrites(int commands) => _writtenBytes += commands * CommandBytes;

    /// <summary>Notes that a procedure may write all data again.</summary>
    public void AddRewrite() => _writtenBytes += demand.Bytes;

    /// <summary>Judges keys that the nodes have evicted, and that the oracle still has.</summary>
    public void Check(Caller oracle, List<string> keys)
    {
        if (keys.Count == 0)
            return;
        if (!demand.IsNearLimit(Settings))
            throw new ViolationException(Rule.Evictions, $"{keys.Count} keys were evicted far from any limit");
        // A cold value frees almost no memory, and nobody knows which values were cold.
        if (plan.Features.Contains(SettingTable.ValuesInMemory) && Settings.Has(SettingTable.Memory))
            return;
        var sizes = oracle.CallAll(keys.Select(static key => (string[])["MEMORY", "USAGE", key, "SAMPLES", "0"]))
            .ConvertAll(static size => long.Parse(size.Text!, CultureInfo.InvariantCulture));
        _evicted = (_evicted.Bytes + sizes.Sum(), Math.Max(_evicted.Largest, sizes.Max()));
        var written = _writtenBytes + demand.Bytes - _demandBefore;
        // Each group's last key may be larger than what it needed.
        var allowed = (Tolerance * written) + (plan.Groups * ((Tolerance * ExcessBytes()) + _evicted.Largest));
        if (_evicted.Bytes > allowed + plan.Scale.SmallBytes)
            throw new ViolationException(Rule.Evictions, $"{_evicted.Bytes} bytes were evicted to write {written}");
    }

    private long ExcessBytes()
    {
        var limit = Settings.BytesOf(SettingTable.Memory);
        var inMemory = limit > 0 ? _peakBytes.Memory - (limit * 7 / 8) : 0;
        // The data may take a quarter of a disk, less room for the log.
        var onDisk = _peakBytes.Disk - ((plan.DiskBytes - (plan.Scale.MemoryBytes / 4)) / 4);
        return Math.Max(0, Math.Max(inMemory, onDisk));
    }
}
