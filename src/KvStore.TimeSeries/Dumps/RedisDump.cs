using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Dumps;

/// <summary>
/// Reads a series as RedisTimeSeries dumps it. Each field has a tag: 2 for a number, 4 for a double, 5 for a string.
/// A digit below marks the version that added a field.
/// <code>
/// series = key, retention, chunk size, options, last time, last value, count, policy³, has source, [source],
///          ignored time⁸, ignored change⁸, count, { label, value }, count, { rule }, count, { chunk }, 0
/// rule   = destination, duration, alignment⁶, aggregator, open bucket, has samples⁹, DumpedBucket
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
    private readonly List<(byte[] Destination, Rule Rule, OpenBucket Bucket)> _rules = [];
    private long _horizon;
    private long _lastTime = -1;

    public DumpedMembers Read(ref ByteCursor input)
    {
        Text(ref input);
        var (retentionMs, chunkBytes, isPlain) = (Number(ref input), (int)Number(ref input), Number(ref input) & 1);
        var lastTime = Number(ref input);
        Skip(ref input, "dn");
        var policy = (DuplicatePolicy)(version >= 3 ? Number(ref input) : 0);
        if (policy == DuplicatePolicy.None)
            policy = Enum.Parse<DuplicatePolicy>(budget.DuplicatePolicy, ignoreCase: true);
        if (Number(ref input) != 0)
            _members.Add(([.. SeriesMembers.Source], Text(ref input).ToArray()));
        var (ignoredMs, change) = version >= 8 ? (Number(ref input), Real(ref input)) : (0, 0);
        var header = new SeriesHeader(retentionMs, ignoredMs, change, chunkBytes, policy, (byte)isPlain);
        _horizon = Series.HorizonOf(header, new(lastTime, 0));
        _members.Add(([.. SeriesMembers.Header], [.. SeriesMembers.BytesOf(in header)]));
        var labels = new Labels();
        for (var left = Number(ref input); left != 0 && Spends(ref input); left--)
            labels.Add((Encoding.Latin1.GetString(Text(ref input)), Encoding.Latin1.GetString(Text(ref input))));
        if (labels.Count > 0)
            _members.Add(([.. SeriesMembers.Labels], labels.ToBytes()));
        for (var left = Number(ref input); left != 0 && Spends(ref input); left--)
            ReadRule(ref input);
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

    private void ReadRule(ref ByteCursor input)
    {
        var destination = Text(ref input).ToArray();
        var (durationMs, alignment) = (Number(ref input), version >= 6 ? Number(ref input) : 0);
        var rule = new Rule(durationMs, alignment, Order: 0, (Aggregator)Number(ref input));
        var start = Number(ref input);
        var hasSamples = version < RedisDumpWriter.NaNVersion || Number(ref input) != 0;
        var (reals, wholes) = (new List<double>(), new List<long>());
        foreach (var field in DumpedBucket.FieldsOf(rule.Aggregator, version))
        {
            if (field == 'd')
                reals.Add(Real(ref input));
            else
                wholes.Add(Number(ref input));
        }
        if (version < 6 && rule.Aggregator is Aggregator.Min or Aggregator.Max or Aggregator.Range)
            Text(ref input);
        if (!rule.IsValid)
            input.Fail();
        _rules.Add((destination, rule, DumpedBucket.Read(rule.Aggregator, start, hasSamples, reals, wholes)));
    }

    // Redis reverses the rules as it loads.
    private void AddRules()
    {
        var order = _rules.Count;
        foreach (var (destination, saved, bucket) in _rules.Take(Rule.MaxPerSeries))
        {
            var rule = saved with { Order = --order };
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
        var widths = GorillaChunk.Widths;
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
        if (time <= _lastTime || budget.IsExceeded)
        {
            input.Fail();
            return;
        }
        _lastTime = time;
        // Redis hides these too. Without them, and with one kind of NaN, equal series get equal members.
        if (time < _horizon)
            return;
        var value = BitConverter.Int64BitsToDouble(valueBits);
        _pending.Add(new(time, double.IsNaN(value) ? double.NaN : value));
        if (_pending.Count == Chunk.MaxSamples)
            Pack();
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
