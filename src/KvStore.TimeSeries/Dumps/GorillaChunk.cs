using System.Numerics;
using KvStore.Commands.Views.Modules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Dumps;

/// <summary>
/// Builds a compressed chunk of RedisTimeSeries (Pelkonen and others, 2015). Bits are written lowest first.
/// <code>
/// sample = time value                      the first sample is in the chunk's head
/// time   = { 1 } [ 0 ] change of the step  the number of ones chooses its width
/// value  = 0 | 1 0 bits | 1 1 leading:5 (length - 1):6 bits      the XOR with the last value, in its window
/// </code>
/// </summary>
internal sealed class GorillaChunk(int capacityBytes)
{
    /// <summary>The widest time, and the widest value with its window.</summary>
    private const int MaxSampleBits = 6 + 64 + 13 + 64;

    private const int MaxLeadingZeros = 31;
    private const int WindowBits = 5 + 6;

    /// <summary>Redis's window before the first change. No value fits it.</summary>
    private const int NoWindow = 32;

    private const ulong RedisNaN = 0x7FF8_0000_0000_0000;

    private readonly byte[] _bytes = new byte[capacityBytes];
    private int _bits;
    private (long Time, ulong Value) _first;
    private (long Time, ulong Value) _last;
    private long _step;
    private int _leading = NoWindow;
    private int _trailing = NoWindow;

    /// <summary>The bits of a change of the step, by the number of ones before it.</summary>
    public static ReadOnlySpan<int> Widths => [0, 5, 8, 11, 15, 32, 64];

    public int Count { get; private set; }

    public bool IsFull => _bits + MaxSampleBits > _bytes.Length * 8;

    public void Add(Sample sample)
    {
        var value = double.IsNaN(sample.Value) ? RedisNaN : BitConverter.DoubleToUInt64Bits(sample.Value);
        if (Count++ == 0)
        {
            _first = _last = (sample.Time, value);
            return;
        }
        var step = sample.Time - _last.Time;
        AddChangeOfStep(step - _step);
        AddDifference(value ^ _last.Value);
        (_step, _last) = (step, (sample.Time, value));
    }

    /// <summary>Writes it without its unused words. Redis begins another chunk when this one is full.</summary>
    public void WriteTo(ModuleFields fields)
    {
        var sizeBytes = Math.Min(((_bits / 64) + 1) * sizeof(ulong), _bytes.Length);
        fields.Numbers(sizeBytes, Count, _bits, (long)_first.Value, _first.Time);
        fields.Numbers(_last.Time, _step, (long)_last.Value, _leading, _trailing);
        fields.Text(_bytes.AsSpan(0, sizeBytes));
    }

    private void AddChangeOfStep(long change)
    {
        var neededBits = change == 0 ? 0 : 65 - BitOperations.LeadingZeroCount((ulong)(change < 0 ? ~change : change));
        var ones = 0;
        while (Widths[ones] < neededBits)
            ones++;
        Put((1UL << ones) - 1, Math.Min(ones + 1, Widths.Length - 1));
        Put((ulong)change, Widths[ones]);
    }

    private void AddDifference(ulong difference)
    {
        Put(difference == 0 ? 0UL : 1UL, 1);
        if (difference == 0)
            return;
        var leading = Math.Min(BitOperations.LeadingZeroCount(difference), MaxLeadingZeros);
        var trailing = BitOperations.TrailingZeroCount(difference);
        var wastedBits = leading - _leading + trailing - _trailing;
        var keepsWindow = leading >= _leading && trailing >= _trailing && wastedBits < WindowBits;
        Put(keepsWindow ? 0UL : 1UL, 1);
        if (!keepsWindow)
        {
            (_leading, _trailing) = (leading, trailing);
            Put((ulong)leading, 5);
            Put((ulong)(63 - leading - trailing), 6);
        }
        Put(difference >> _trailing, 64 - _leading - _trailing);
    }

    private void Put(ulong number, int bits)
    {
        while (bits > 0)
        {
            var taken = Math.Min(bits, 8 - (_bits % 8));
            _bytes[_bits / 8] |= (byte)((number & ((1UL << taken) - 1)) << (_bits % 8));
            (number, bits, _bits) = (number >> taken, bits - taken, _bits + taken);
        }
    }
}
