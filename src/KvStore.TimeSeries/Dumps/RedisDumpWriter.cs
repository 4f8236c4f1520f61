using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Dumps;

/// <summary>Writes a series as <see cref="RedisDump"/> reads it, in the oldest version that can describe it.</summary>
internal sealed class RedisDumpWriter(Series series, DumpOutput output)
{
    /// <summary>RedisTimeSeries 1.8.</summary>
    public const int PlainVersion = 7;

    /// <summary>RedisTimeSeries 1.12 adds IGNORE.</summary>
    public const int IgnoringVersion = 8;

    /// <summary>Redis 8.6 adds NaN.</summary>
    public const int NaNVersion = 9;

    private const int MinChunkBytes = 48;
    private const int MaxChunkBytes = 1 << 20;
    private const int PlainSampleBytes = 16;
    private const int PlainOption = 1;
    private const int CompressedOption = 2;

    /// <summary>The payload as it grows, and the reply.</summary>
    private const int Copies = 4;

    private readonly SeriesHeader _header = series.Header;
    private ModuleFields _chunks = new(DumpOutput.Discarding());
    private int _chunkCount;
    private long _samples;
    private bool _hasNaN;

    private int ChunkBytes => Math.Clamp(_header.ChunkBytes, MinChunkBytes, MaxChunkBytes) & -sizeof(ulong);

    public void Write()
    {
        // The header depends on the samples, so a first pass only measures them.
        WriteChunks();
        var rules = Rules();
        var version = VersionFor(rules);
        var fields = ModuleFields.Begin(output, SeriesModule.RedisName, version, _chunks.Output.Length);
        WriteHeader(fields, version);
        fields.Numbers(rules.Count);
        foreach (var (destination, rule, bucket) in rules)
        {
            fields.Text(destination);
            fields.Numbers(rule.DurationMs, rule.Alignment, (long)rule.Aggregator, Math.Max(bucket.Start, -1));
            if (version >= NaNVersion)
                fields.Numbers(bucket.Summary.Counts(rule.Aggregator) ? 1 : 0);
            DumpedBucket.Write(fields, rule, bucket);
        }
        fields.Numbers(_chunkCount);
        _chunks = fields;
        WriteChunks();
        fields.End();
    }

    private void WriteChunks()
    {
        (_chunkCount, _samples) = (0, 0);
        if (_header.Uncompressed != 0)
            WritePlainChunks();
        else
            WriteCompressedChunks();
    }

    private int VersionFor(List<(byte[] Destination, Rule Rule, OpenBucket Bucket)> rules)
    {
        var needsNaN = _hasNaN || rules.Exists(static r => r.Rule.Aggregator >= Aggregator.CountNan
            || (r.Bucket.Start >= 0 && !r.Bucket.Summary.Counts(r.Rule.Aggregator)));
        if (needsNaN)
            return NaNVersion;
        return _header is { IgnoredMs: 0, IgnoredChange: 0 } ? PlainVersion : IgnoringVersion;
    }

    private void WriteHeader(ModuleFields fields, int version)
    {
        var last = series.Last is { Exists: true } found ? found : new(0, 0);
        fields.Text(series.Key);
        fields.Numbers(_header.RetentionMs, ChunkBytes, _header.Uncompressed != 0 ? PlainOption : CompressedOption);
        fields.Numbers(last.Time);
        fields.Doubles(last.Value);
        var source = series.Source;
        fields.Numbers(_samples, (long)_header.Policy, source is null ? 0 : 1);
        if (source is not null)
            fields.Text(source);
        if (version >= IgnoringVersion)
        {
            fields.Numbers(_header.IgnoredMs);
            fields.Doubles(_header.IgnoredChange);
        }
        var labels = series.Labels;
        fields.Numbers(labels.Count);
        foreach (var (name, value) in labels)
        {
            fields.Text(Encoding.Latin1.GetBytes(name));
            fields.Text(Encoding.Latin1.GetBytes(value));
        }
    }

    // The last rule first, because Redis reverses them as it loads.
    private List<(byte[] Destination, Rule Rule, OpenBucket Bucket)> Rules()
    {
        List<(byte[] Destination, Rule Rule, OpenBucket Bucket)> rules = [];
        foreach (var (destination, rule) in series.StoredRules())
        {
            var stored = series.Get(Rule.NameOf(SeriesMembers.BucketTag, destination));
            var bucket = SeriesMembers.TryRead(stored, out OpenBucket open) ? open : new(-1, Sample.None);
            rules.Add((destination, rule, bucket));
        }
        rules.Reverse();
        return rules;
    }

    private IEnumerable<Sample> Samples()
    {
        foreach (var sample in series.Read(series.Horizon, long.MaxValue).Where(static sample => sample.Exists))
        {
            (_samples, _hasNaN) = (_samples + 1, _hasNaN || double.IsNaN(sample.Value));
            yield return sample;
        }
    }

    // Here and below, a series without samples gets one empty chunk, which Redis requires.
    private void WritePlainChunks()
    {
        foreach (var samples in Samples().Chunk(ChunkBytes / PlainSampleBytes).DefaultIfEmpty([]))
        {
            ReadOnlySpan<Sample> slots = samples.Length > 0 ? samples : [default];
            _chunks.Numbers(slots[0].Time, samples.Length, slots.Length * PlainSampleBytes);
            _chunks.Text(MemoryMarshal.AsBytes(slots));
            CountChunk();
        }
    }

    private void WriteCompressedChunks()
    {
        var chunk = new GorillaChunk(ChunkBytes);
        foreach (var sample in Samples())
        {
            if (chunk.IsFull)
            {
                chunk.WriteTo(_chunks);
                CountChunk();
                chunk = new(ChunkBytes);
            }
            chunk.Add(sample);
        }
        chunk.WriteTo(_chunks);
        CountChunk();
    }

    private void CountChunk()
    {
        _chunkCount++;
        output.ThrowIfTooLong(_chunks.Output.Length);
        series.Keyspace.Account.Charge(Copies * _chunks.Output.Length);
    }
}
