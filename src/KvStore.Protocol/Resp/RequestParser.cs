using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Protocol.Resp;

/// <summary>
/// Cuts a connection's bytes into requests, whatever their fragmentation. One per connection.
/// <code>
/// stream   = { request }
/// request  = array | line
/// array    = "*" count CRLF { "$" length CRLF length*OCTET CRLF }     count ≤ 0 is ignored
/// line     = *OCTET [CR] LF                                           does not begin with "*"; see TextTokenizer
///          | *OCTET [CR] end-of-stream                                see Finish
/// </code>
/// A line is answered in RESP as Redis does it, where it comes from a program: the connection has sent an array before,
/// or ends its lines in CRLF. Only who has ended a line in a bare LF, as nc does, and has sent no array gets text.
/// A request that lies whole in one segment is not copied: its arguments point into the segment, which must stay valid
/// until the batch is reset. Everything else (straddling, incomplete, beyond a limit, malformed) goes through the
/// assembly (see the other file), which keeps its state between calls and looks at each byte once.
/// </summary>
public sealed partial class RequestParser
{
    private readonly RequestLimits _limits;
    private readonly ICommandLookup _commands;

    // An argument above this cannot be taken on the fast path without asking which limit applies to it.
    private readonly int _uncheckedArgumentBytes;

    /// <summary>Creates a parser for one connection.</summary>
    /// <param name="limits">What one request may cost.</param>
    /// <param name="commands">The commands that there are.</param>
    public RequestParser(RequestLimits limits, ICommandLookup commands)
    {
        ArgumentNullException.ThrowIfNull(limits);
        ArgumentNullException.ThrowIfNull(commands);
        _limits = limits;
        _commands = commands;
        _uncheckedArgumentBytes = Math.Min(limits.MaxKeyBytes, limits.MaxValueBytes);
    }

    /// <summary>True to answer every line in RESP. <c>redis-cli --pipe</c> begins with the same bytes as nc.</summary>
    public bool IsRespOnly { get; init; }

    /// <summary>True after a protocol error: the rest of the stream is swallowed unread.</summary>
    public bool Failed { get; private set; }

    /// <summary>
    /// True after a line that begins with <c>POST </c> or <c>Host:</c>: a web page has a browser talk to this port, and
    /// none of what it sent may be executed. Such a connection has also <see cref="Failed"/>.
    /// </summary>
    public bool IsHttp { get; private set; }

    /// <summary>The length that the incomplete request has announced so far; 0 if none is being kept.</summary>
    public long AnnouncedBytes => _state == State.Start || _skip is not null ? 0 : _requestBytes;

    /// <summary>The longest argument that it has announced.</summary>
    public long LongestArgumentBytes { get => AnnouncedBytes > 0 ? field : 0; private set; }

    /// <summary>The bytes of its arguments that have arrived.</summary>
    public int ArrivedBytes => _partialBytes;

    /// <summary>The memory that the owner has set aside for the request, which may be allocated at once.</summary>
    public long ReservedBytes { get; set; }

    /// <summary>Bytes held for a request that is not complete yet.</summary>
    public int HeldBytes => (_scratch?.Length ?? 0) + (_partial.Length * Unsafe.SizeOf<ArgumentRange>());

    /// <summary>
    /// Takes requests from <paramref name="input"/> into <paramref name="batch"/> until either ends, and returns where
    /// it stopped. Unless the batch is full that is the end of the input, for an incomplete request is kept here.
    /// </summary>
    public SequencePosition Parse(in ReadOnlySequence<byte> input, CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (input.IsSingleSegment)
        {
            var consumed = Parse(input.First, batch);
            return input.GetPosition(consumed);
        }
        var total = 0L;
        foreach (var memory in input)
        {
            var consumed = Parse(memory, batch);
            total += consumed;
            if (consumed < memory.Length)
                break;
        }
        return input.GetPosition(total);
    }

    /// <summary>As above, for one piece of memory; returns how many bytes were consumed.</summary>
    public int Parse(ReadOnlyMemory<byte> input, CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        // Pipes hand out arrays; anything else is copied once, so that arguments can point into an array.
        if (!MemoryMarshal.TryGetArray(input, out var segment))
            segment = new ArraySegment<byte>(input.ToArray());
        if (segment.Array is null)
            return 0;
        if (batch.Count == 0)
            RewindScratch();
        var start = segment.Offset;
        var position = start;
        var end = start + segment.Count;
        while (position < end && !batch.IsFull)
        {
            if (Failed)
                return segment.Count;
            if (_state == State.Start && TryTakeWhole(segment.Array, ref position, end, batch))
                continue;
            position = Assemble(segment.Array, position, end, batch);
        }
        batch.HasMoreInput = position < end || _state != State.Start;
        return position - start;
    }

    /// <summary>
    /// Takes a last line that lacks its newline. Call it once, when the client has ended its input in order and all of
    /// it was parsed; not after a reset. An incomplete array is never taken.
    /// </summary>
    public void Finish(CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (Failed || _state is not (State.Line or State.SkippedLine))
            return;
        // This line has no ending to go by: it is answered like the lines before it, or else as text.
        _hasSentBareLine |= !_hasSentLine;
        if (_state == State.Line && PartialLine.TrimEnd((byte)'\r').Contains((byte)'\r'))
            SkipLine(RequestError.CrLineEnds);
        EndLine(endsInCrLf: !_hasSentBareLine, batch);
    }

    // Takes one request that lies whole in [position, end); false leaves everything as it was.
    private bool TryTakeWhole(byte[] buffer, ref int position, int end, CommandBatch batch)
    {
        ref var bytes = ref MemoryMarshal.GetArrayDataReference(buffer);
        if (Unsafe.Add(ref bytes, position) != '*')
            return TryTakeLine(buffer, ref position, end, batch);
        _hasSentArray = true;
        return TryTakeArray(ref bytes, buffer, ref position, end, batch);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryTakeArray(ref byte bytes, byte[] buffer, ref int position, int end, CommandBatch batch)
    {
        var at = position;
        var count = ReadLength(ref bytes, ref at, end, '*');
        if (count < 0 || count > _limits.MaxArguments)
            return false;
        if (count == 0)
        {
            position = at;
            return true;
        }
        var first = batch.ArgumentTotal;
        var longest = 0;
        for (var i = 0; i < count; i++)
        {
            var length = ReadLength(ref bytes, ref at, end, '$');
            if (length < 0 || end - at < length + 2)
                return GiveBack(batch, first);
            if (Unsafe.ReadUnaligned<ushort>(ref Unsafe.Add(ref bytes, at + length)) != CrLf)
                return GiveBack(batch, first);
            batch.AddArgument(at, length);
            longest = Math.Max(longest, length);
            at += length + 2;
        }
        if (at - position > _limits.MaxRequestBytes)
            return GiveBack(batch, first);
        var name = batch.Arguments(first, 1)[0];
        var command = _commands.Find(new ReadOnlySpan<byte>(buffer, name.Offset, name.Length));
        if (longest > _uncheckedArgumentBytes && FirstRefusal(command, batch, first) is not null)
            return GiveBack(batch, first);
        batch.AddCommand(command, buffer, first, isText: false);
        position = at;
        return true;
    }

    private bool TryTakeLine(byte[] buffer, ref int position, int end, CommandBatch batch)
    {
        // A TLS handshake, or another protocol, whose next line end may never come.
        if (buffer[position] is < (byte)' ' and not ((byte)'\t' or (byte)'\n' or (byte)'\r'))
        {
            Fail(RequestError.ControlByte, batch);
            return true;
        }
        var length = buffer.AsSpan(position, end - position).IndexOf((byte)'\n');
        if (length < 0 || length > _limits.MaxLineBytes)
            return false;
        var isText = IsAnsweredAsText(endsInCrLf: length > 0 && buffer[position + length - 1] == '\r');
        TakeLine(buffer, position, length, isOwned: false, isText, batch);
        position += length + 1;
        return true;
    }

    // The first limit that an argument of the batch's last request breaks.
    private RequestError? FirstRefusal(CommandShape? command, CommandBatch batch, int first)
    {
        var arguments = batch.Arguments(first, batch.ArgumentTotal - first);
        for (var i = 0; i < arguments.Length; i++)
        {
            if (RequestError.OfArgument(command, i, arguments.Length, arguments[i].Length, _limits) is { } error)
                return error;
        }
        return null;
    }

    private static bool GiveBack(CommandBatch batch, int first)
    {
        batch.DropArguments(first);
        return false;
    }

    // CRLF as a little-endian word.
    private const ushort CrLf = '\r' | ('\n' << 8);

    // The type, up to seven digits without a sign or a leading zero, and CRLF. Everything rarer gives -1, and is left
    // to the assembly.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ReadLength(ref byte bytes, ref int at, int end, char type)
    {
        if (end - at < sizeof(uint))
            return -1;
        // With the first digit in the low byte. Nothing else remains if that is the only digit.
        var word = BitOperations.RotateRight(
            Unsafe.ReadUnaligned<uint>(ref Unsafe.Add(ref bytes, at)) ^ (uint)(type | ('0' << 8) | (CrLf << 16)), 8);
        at += sizeof(uint);
        if (word <= 9)
            return (int)word;
        var length = word & 0xFF00_00FF;
        if (length - 1 > 8)
            return -1;
        while (at < end && length < 1_000_000 && (uint)(Unsafe.Add(ref bytes, at - 2) - '0') is <= 9 and var digit)
            (length, at) = ((length * 10) + digit, at + 1);
        return Unsafe.ReadUnaligned<ushort>(ref Unsafe.Add(ref bytes, at - 2)) == CrLf ? (int)length : -1;
    }
}
