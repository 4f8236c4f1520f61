using System.Buffers.Binary;
using System.Numerics;

namespace KvStore.TimeSeries.Storage;

/// <summary>
/// A few samples in ascending order, compressed as in Facebook's Gorilla but in whole bytes. Only the writer in its
/// name adds to it, so two sides of a partition never overwrite each other's additions.
/// <code>
/// name    = 07, lane, first time, writer                  big-endian, 8 bytes each
/// value   = count, last time, last step, last value, { sample }      little-endian, 1 and 3 × 8 bytes
/// sample  = control, [step], the bytes of (value XOR previous value) that are left without the zeros at both ends
/// control = 80 if the step (7 bits a byte) differs from the previous | zero bytes at the low end &lt;&lt; 4 | bytes
/// </code>
/// Chunks may overlap in time. A chunk in lane <c>Corrections + 1 + n</c> spans less than 8^n milliseconds, which
/// bounds the search for those that cover a time. A chunk of <see cref="Corrections"/> has one sample and no writer,
/// and overrides the others.
/// </summary>
internal readonly ref struct Chunk(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
{
    public const int NameBytes = 18;
    public const byte Corrections = 15;
    public const byte LastLane = Corrections + 22;
    public const int HeadBytes = 25;

    /// <summary>Each addition replicates its chunk. At this size, values of 8 random bytes take under 12.</summary>
    public const int MaxBytes = 304;

    public const int MaxSamples = 128;

    private readonly ReadOnlySpan<byte> _name = name;
    private readonly ReadOnlySpan<byte> _value = value;

    public ReadOnlySpan<byte> Name => _name;

    public ReadOnlySpan<byte> Value => _value;

    /// <summary>Whether the other properties may be read.</summary>
    public bool IsWhole => _name is [SeriesMembers.Kind, >= Corrections and <= LastLane, < 0x80, ..]
        && _name.Length == NameBytes && _value.Length is > HeadBytes and <= MaxBytes && Last.Time >= First;

    public byte Lane => _name[1];

    public long First => BinaryPrimitives.ReadInt64BigEndian(_name[2..]);

    public ulong Writer => BinaryPrimitives.ReadUInt64BigEndian(_name[10..]);

    /// <summary>The latest time that a chunk of this name can ever have.</summary>
    public long Bound => Sample.Later(First, ReachOf(Lane));

    public int Count => _value[0];

    public Sample Last => new(
        BinaryPrimitives.ReadInt64LittleEndian(_value[1..]), BinaryPrimitives.ReadDoubleLittleEndian(_value[17..]));

    /// <summary>The longest time from the first to the last sample of a chunk in a lane.</summary>
    public static long ReachOf(byte lane) => (long)((1UL << (3 * Math.Max(lane - Corrections - 1, 0))) - 1);

    public static byte LaneFor(long span) =>
        (byte)(Corrections + 1 + ((66 - BitOperations.LeadingZeroCount((ulong)span)) / 3));

    public static ReadOnlySpan<byte> WriteName(Span<byte> to, byte lane, long first, ulong writer)
    {
        (to[0], to[1]) = (SeriesMembers.Kind, lane);
        BinaryPrimitives.WriteInt64BigEndian(to[2..], first);
        BinaryPrimitives.WriteUInt64BigEndian(to[10..], writer);
        return to[..NameBytes];
    }

    public bool IsValid()
    {
        if (!IsWhole || Last.Time > Bound || (Lane == Corrections && Writer != 0))
            return false;
        Span<Sample> samples = stackalloc Sample[MaxSamples];
        var builder = new ChunkBuilder(stackalloc byte[MaxBytes]);
        return Decode(samples) is > 0 and var count && samples[0].Time == First
            && builder.AddMany(samples[..count]) == count && builder.Value.SequenceEqual(_value);
    }

    /// <summary>Reads up to <see cref="MaxSamples"/>, or to the first malformed one, and returns how many.</summary>
    public int Decode(scoped Span<Sample> samples)
    {
        var (time, step, bits, count, last) = (First, 0L, 0UL, 0, Last.Time);
        for (var at = HeadBytes; at < _value.Length && count < MaxSamples;)
        {
            var control = _value[at++];
            if (control >= 0x80)
                step = ReadStep(ref at);
            var (zeros, length) = ((control >> 4) & 7, control & 15);
            if (step < Math.Min(count, 1) || step > last - time || zeros + length > 8 || at + length > _value.Length)
                break;
            for (var i = 0; i < length; i++)
                bits ^= (ulong)_value[at++] << (8 * (zeros + i));
            samples[count++] = new(time += step, BitConverter.UInt64BitsToDouble(bits));
        }
        return count;
    }

    private long ReadStep(scoped ref int at)
    {
        var step = 0L;
        for (var shift = 0; shift < 63 && at < _value.Length; shift += 7)
        {
            step |= (long)(_value[at] & 0x7F) << shift;
            if (_value[at++] < 0x80)
                return step;
        }
        return -1;
    }
}

/// <summary>Writes the value of a <see cref="Chunk"/> into a buffer of <see cref="Chunk.MaxBytes"/>.</summary>
internal ref struct ChunkBuilder(Span<byte> buffer)
{
    private const int MaxSampleBytes = 1 + 9 + 8;

    private readonly Span<byte> _buffer = buffer;
    private int _length;

    public readonly ReadOnlySpan<byte> Value => _buffer[.._length];

    public static bool HasRoom(ReadOnlySpan<byte> value) =>
        value.IsEmpty || (value.Length + MaxSampleBytes <= Chunk.MaxBytes && value[0] < Chunk.MaxSamples);

    public void Continue(scoped ReadOnlySpan<byte> value)
    {
        value.CopyTo(_buffer);
        _length = value.Length;
    }

    /// <summary>Adds as many as fit, and returns how many.</summary>
    public int AddMany(scoped ReadOnlySpan<Sample> samples)
    {
        var count = 0;
        while (count < samples.Length && HasRoom(Value))
            Add(samples[count++]);
        return count;
    }

    /// <summary>Adds a sample that is later than the others. There must be room.</summary>
    public void Add(Sample sample)
    {
        if (_length == 0)
        {
            _buffer[..(_length = Chunk.HeadBytes)].Clear();
            BinaryPrimitives.WriteInt64LittleEndian(_buffer[1..], sample.Time);
        }
        var step = sample.Time - BinaryPrimitives.ReadInt64LittleEndian(_buffer[1..]);
        var change = BitConverter.DoubleToUInt64Bits(sample.Value)
            ^ BinaryPrimitives.ReadUInt64LittleEndian(_buffer[17..]);
        var zeros = (BitOperations.TrailingZeroCount(change) / 8) & 7;
        var length = 8 - zeros - (BitOperations.LeadingZeroCount(change) / 8);
        var hasStep = step != BinaryPrimitives.ReadInt64LittleEndian(_buffer[9..]);
        _buffer[_length++] = (byte)((hasStep ? 0x80 : 0) | (zeros << 4) | length);
        for (var rest = step; hasStep && rest > 0; rest >>= 7)
            _buffer[_length++] = (byte)((rest & 0x7F) + (rest > 0x7F ? 0x80 : 0));
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer[_length..], change >> (8 * zeros));
        _length += length;
        _buffer[0]++;
        BinaryPrimitives.WriteInt64LittleEndian(_buffer[1..], sample.Time);
        BinaryPrimitives.WriteInt64LittleEndian(_buffer[9..], step);
        BinaryPrimitives.WriteDoubleLittleEndian(_buffer[17..], sample.Value);
    }
}
