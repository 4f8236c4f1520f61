using System.Buffers;
using KvStore.Commands.Values.Rdb;
using KvStore.DataTypes.Streams;

namespace KvStore.Migration.Export;

/// <summary>
/// DUMP encodes a stream as Redis 7.0 does, where every pending entry needs an owner, so a nameless consumer has those
/// that XNACK released. This converts it to the encoding of Redis 8.8. <see cref="StreamDumpReader"/> has both.
/// </summary>
internal ref struct ReleasedEntries
{
    private const byte WithReleased = 27;
    private const int IdBytes = 16;

    /// <summary>The length, three IDs, and the entries added.</summary>
    private const int StateNumbers = 8;

    /// <summary>Redis's default for both <c>IDMP-DURATION</c> and <c>IDMP-MAXSIZE</c>.</summary>
    private const int ProducerLimit = 100;

    private readonly ArrayBufferWriter<byte> _output = DumpPayload.Begin(WithReleased);
    private readonly DumpBudget _budget = new(Array.MaxLength);
    private readonly ReadOnlySpan<byte> _value;
    private ByteCursor _input;
    private int _cutAt;
    private bool _hasReleased;

    private ReleasedEntries(ReadOnlySpan<byte> value)
    {
        _value = value;
        _input = new(value);
    }

    /// <summary>Converts a payload of the type <see cref="StreamDumpReader.WithCounters"/>.</summary>
    public static ReadOnlySpan<byte> Convert(ReadOnlySpan<byte> payload)
    {
        var stream = new ReleasedEntries(payload[1..^DumpPayload.FooterBytes]);
        stream.ConvertStream();
        return stream._hasReleased ? DumpPayload.Seal(stream._output) : payload;
    }

    private void ConvertStream()
    {
        for (var strings = 2 * Number(); HasMore(strings); strings--)
            RdbText.Read(ref _input, _budget);
        SkipNumbers(StateNumbers);
        for (var groups = Number(); HasMore(groups); groups--)
        {
            RdbText.Read(ref _input, _budget);
            SkipNumbers(3);
            for (var pending = Number(); HasMore(pending); pending--)
            {
                _input.Take(IdBytes + sizeof(long));
                Number();
            }
            _output.Write(Cut());
            ConvertConsumers();
        }
        foreach (var number in (int[])[ProducerLimit, ProducerLimit, 0, 0, 0])
            RdbText.WriteLength(_output, number);
    }

    private void ConvertConsumers()
    {
        var (consumers, kept) = (new ArrayBufferWriter<byte>(), 0);
        byte[] released = [0];
        for (var left = Number(); HasMore(left); left--)
        {
            var name = RdbText.Read(ref _input, _budget);
            var seenAt = _input.Take(sizeof(long));
            Cut();
            var owned = Number();
            _input.Skip(owned * IdBytes);
            if (name.IsEmpty && !seenAt.ContainsAnyExcept((byte)0))
            {
                (released, _hasReleased) = (Cut().ToArray(), true);
                continue;
            }
            RdbText.Write(consumers, name);
            // Redis too takes the time seen for the time active when it loads the older encoding.
            consumers.Write([.. seenAt, .. seenAt]);
            consumers.Write(Cut());
            kept++;
        }
        Cut();
        RdbText.WriteLength(_output, kept);
        _output.Write(consumers.WrittenSpan);
        _output.Write(released);
    }

    // The bytes that were read since the last call.
    private ReadOnlySpan<byte> Cut()
    {
        var read = _value[_cutAt..^_input.Remaining];
        _cutAt += read.Length;
        return read;
    }

    private void SkipNumbers(int count)
    {
        for (var i = 0; i < count; i++)
            Number();
    }

    private ulong Number() => RdbText.ReadLength(ref _input);

    private readonly bool HasMore(ulong left) => left > 0 && !_input.HasFailed;
}
