using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries;

/// <summary>
/// Reads a series as RedisTimeSeries dumps it. Each field has a tag: 2 for a number, 4 for a double, 5 for a string.
/// A digit below marks the version that added a field.
/// <code>
/// series = key, retention, chunk size, options, last time, last value, count, policy³, has source, [source],
///          ignored time⁸, ignored change⁸, count, { label, value }, count, { rule }, count, { chunk }, 0
/// rule   = destination, duration, alignment⁶, aggregator, open bucket, has samples⁹, the aggregator's state
/// chunk  = first time, count, size, { time, value }                                             if uncompressed
///        | size, count, bits, first value, first time, 5 numbers for appending, Gorilla's bits
/// </code>
/// </summary>
internal sealed class RedisDump(int version, DumpBudget budget)
{
    public const ulong OldestVersion = 2;
    public const ulong NewestVersion = 9;

    private readonly List<(byte[] Name, byte[] Value)> _members = [];
    private readonly List<Sample> _pending = [];
    private readonly List<(byte[] Destination, Rule Rule, long Start)> _rules = [];
    private OpenBucket[] _buckets = [];
    private long _lastTime = -1;

    public DumpedMembers Read(ref ByteCursor input)
    {
        Text(ref input);
        var (retentionMs, chunkBytes, isPlain) = (Number(ref input), (int)Number(ref input), Number(ref input) & 1);
        Skip(ref input, "ndn");
        var policy = (DuplicatePolicy)Math.Max(version >= 3 ? Number(ref input) : 0, 1);
        if (Number(ref input) != 0)
            _members.Add(([.. SeriesMembers.Source], Text(ref input).ToArray()));
        var (ignoredMs, change) = version >= 8 ? (Number(ref input), Real(ref input)) : (0, 0);
        var header = new SeriesHeader(retentionMs, ignoredMs, change, chunkBytes, policy, (byte)isPlain);
        _members.Add(([.. SeriesMembers.Header], [.. SeriesMembers.BytesOf(in header)]));
        var labels = new Labels();
        for (var left = Number(ref input); left != 0 && Spends(ref input); left--)
            labels.Add((Encoding.Latin1.GetString(Text(ref input)), Encoding.Latin1.GetString(Text(ref input))));
        if (labels.Count > 0)
            _members.Add(([.. SeriesMembers.Labels], labels.ToBytes()));
        for (var left = Number(ref input); left != 0 && Spends(ref input); left--)
            ReadRule(ref input);
        _buckets = [.. _rules.Take(Rule.MaxPerSeries).Select(static rule => new OpenBucket(rule.Start, Sample.None))];
        for (var left = Number(ref input); left != 0 && Spends(ref input); left--)
        {
            if (isPlain == 1)
                ReadPlain(ref input);
            else
                ReadCompressed(ref input);
        }
        while (_pending.Count > 0)
            Pack();
        AddRules();
        if (RdbText.ReadLength(ref input) != 0 || !header.IsValid)
            input.Fail();
        _members.Sort(static (a, b) => a.Name.AsSpan().SequenceCompareTo(b.Name));
        return new(_members, labels.SizeBytes > Labels.MaxBytes || _rules.Count > Rule.MaxPerSeries
            ? $"ERR a time series may have at most {Labels.MaxBytes} bytes of labels and {Rule.MaxPerSeries} rules"
            : null);
    }

    private static void Expect(scoped ref ByteCursor input, ulong tag)
    {
        if (RdbText.ReadLength(ref input) != tag)
            input.Fail();
    }

    private static long Number(ref ByteCursor input)
    {
        Expect(ref input, 2);
        return (long)RdbText.ReadLength(ref input);
    }

    private static double Real(ref ByteCursor input)
    {
        Expect(ref input, 4);
        return BitConverter.Int64BitsToDouble(input.LittleEndian(8));
    }

    // Skips numbers (n) and doubles (d).
    private static void Skip(ref ByteCursor input, string fields)
    {
        foreach (var field in fields)
            _ = field == 'n' ? Number(ref input) : Real(ref input);
    }

    private ReadOnlySpan<byte> Text(scoped ref ByteCursor input)
    {
        Expect(ref input, 5);
        return RdbText.Read(ref input, budget);
    }

    private bool Spends(ref ByteCursor input)
    {
        if (!budget.TrySpendElements())
            input.Fail();
        return !input.HasFailed;
    }

    // The open bucket is computed again from the samples.
    private void ReadRule(ref ByteCursor input)
    {
        var destination = Text(ref input).ToArray();
        var (durationMs, alignment) = (Number(ref input), version >= 6 ? Number(ref input) : 0);
        var rule = new Rule(durationMs, alignment, _rules.Count, (Aggregator)Number(ref input));
        _rules.Add((destination, rule, Number(ref input)));
        Skip(ref input, (version >= 9 ? "n" : "") + rule.Aggregator switch
        {
            Aggregator.Min or Aggregator.Max or Aggregator.Range => "dd",
            Aggregator.Avg => version >= 4 ? "ddn" : "dd",
            Aggregator.First => version >= 3 ? "dn" : "d",
            Aggregator.Twa => "dndnnnnnnn",
            >= Aggregator.StdP and <= Aggregator.VarS => "ddn",
            _ => version is >= 3 and < 7 ? "dn" : "d",
        });
        if (version < 6 && rule.Aggregator is Aggregator.Min or Aggregator.Max or Aggregator.Range)
            Text(ref input);
        if (!rule.IsValid)
            input.Fail();
    }

    private void AddRules()
    {
        foreach (var ((destination, rule, _), bucket) in _rules.Zip(_buckets))
        {
            _members.Add((Rule.NameOf(SeriesMembers.RuleTag, destination), [.. SeriesMembers.BytesOf(in rule)]));
            _members.Add((Rule.NameOf(SeriesMembers.BucketTag, destination), [.. SeriesMembers.BytesOf(in bucket)]));
        }
    }

    private void ReadPlain(ref ByteCursor input)
    {
        var (_, count, _) = (Number(ref input), Number(ref input), Number(ref input));
        var bytes = Text(ref input);
        if ((ulong)count > (ulong)bytes.Length / 16)
            input.Fail();
        for (; count > 0 && !input.HasFailed; count--, bytes = bytes[16..])
        {
            var time = BinaryPrimitives.ReadInt64LittleEndian(bytes);
            Add(ref input, time, BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]));
        }
    }

    private void ReadCompressed(ref ByteCursor input)
    {
        var (_, count, _) = (Number(ref input), Number(ref input), Number(ref input));
        var (value, time) = (Number(ref input), Number(ref input));
        Skip(ref input, "nnnnn");
        var bits = new Bits(Text(ref input));
        ReadOnlySpan<int> widths = [0, 5, 8, 11, 15, 32, 64];
        var (step, low, length) = (0L, 0, 0);
        for (; count != 0 && !input.HasFailed; count--)
        {
            Add(ref input, time, value);
            if (count == 1)
                break;
            var ones = 0;
            while (ones < 6 && bits.Take(1) == 1)
                ones++;
            step += ones == 0 ? 0 : ByteCursor.SignExtend(bits.Take(widths[ones]), widths[ones]);
            time += step;
            if (bits.Take(1) == 1)
            {
                if (bits.Take(1) == 1)
                    low = 64 - (int)bits.Take(5) - (length = (int)bits.Take(6) + 1);
                value ^= (long)(bits.Take(length) << low);
            }
            if (low < 0 || bits.IsOverrun)
                input.Fail();
        }
    }

    private void Add(scoped ref ByteCursor input, long time, long valueBits)
    {
        var sample = new Sample(time, BitConverter.Int64BitsToDouble(valueBits));
        if (time <= _lastTime || budget.IsExceeded)
        {
            input.Fail();
            return;
        }
        _lastTime = time;
        _pending.Add(sample);
        if (_pending.Count == Chunk.MaxSamples)
            Pack();
        foreach (ref var bucket in _buckets.AsSpan())
        {
            if (bucket.Start >= 0 && time >= bucket.Start)
                bucket.Summary.Add(sample);
            else if (!double.IsNaN(sample.Value))
                (bucket.BeforeTime, bucket.BeforeValue) = sample;
        }
    }

    // No incarnation is 0, so no node adds to these chunks.
    private void Pack()
    {
        var builder = new ChunkBuilder(stackalloc byte[Chunk.MaxBytes]);
        var count = builder.AddMany(CollectionsMarshal.AsSpan(_pending));
        var name = new byte[Chunk.NameBytes];
        Chunk.WriteName(name, Chunk.LaneFor(_pending[count - 1].Time - _pending[0].Time), _pending[0].Time, writer: 0);
        _members.Add((name, builder.Value.ToArray()));
        budget.TrySpend(Chunk.NameBytes + builder.Value.Length);
        _pending.RemoveRange(0, count);
    }

    /// <summary>Reads numbers of up to 64 bits, lowest bit first.</summary>
    private ref struct Bits(ReadOnlySpan<byte> bytes)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;
        private long _at;

        public readonly bool IsOverrun => _at > _bytes.Length * 8L;

        public ulong Take(int count)
        {
            var (number, first) = (UInt128.Zero, (int)Math.Min(_at / 8, _bytes.Length));
            for (var i = Math.Min((int)(_at % 8) + count + 7, (_bytes.Length - first) * 8) / 8; i-- > 0;)
                number = (number << 8) | _bytes[first + i];
            number = (number >> (int)(_at % 8)) & ((UInt128.One << count) - 1);
            _at += count;
            return (ulong)number;
        }
    }
}
