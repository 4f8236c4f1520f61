using System.Runtime.CompilerServices;
using System.Text;

namespace KvStore.Protocol.Resp;

/// <summary>
/// Writes replies in the format of the command at hand.
/// <code>
///            RESP2                RESP3                   text
/// simple     +OK CRLF             same                    OK LF
/// error      -ERR … CRLF          same                    ERR … LF        other codes come as ERR CODE …
/// integer    :7 CRLF              same                    7 LF
/// bulk       $3 CRLF abc CRLF     same                    abc LF          quoted where a bare value would mislead
/// null       $-1 CRLF             _ CRLF                  (nil) LF
/// null array *-1 CRLF             _ CRLF                  (nil) LF
/// array      *2 CRLF …            same                    one element a line, nested ones flat; then LF
/// map        *4 CRLF …            %2 CRLF …               as an array
/// set        *2 CRLF …            ~2 CRLF …               as an array
/// push       *2 CRLF …            >2 CRLF …               as an array
/// verbatim   as bulk              =7 CRLF txt:abc CRLF    its lines, but empty ones, as an array
/// double     as bulk              ,1.5 CRLF               1.5 LF
/// big number as bulk              (123… CRLF              123… LF
/// boolean    :1 CRLF              #t CRLF                 1 LF
/// </code>
/// </summary>
public sealed partial class ReplyWriter
{
    private readonly ReplyBuffer _buffer;

    // Text only: elements that the outermost array still awaits; its last one is followed by an empty line.
    private long _awaited;

    // One more than where the text of the last error begins in the buffer; 0 when the reply has none.
    private int _errorAt;

    /// <summary>Creates a writer over <paramref name="buffer"/>.</summary>
    public ReplyWriter(ReplyBuffer buffer)
    {
        ArgumentNullException.ThrowIfNull(buffer);
        _buffer = buffer;
    }

    /// <summary>How the next values are written. Not to be changed within a reply.</summary>
    public ReplyFormat Format { get; private set; }

    /// <summary>
    /// True when an error was written since <see cref="Begin"/>, and <see cref="ForgetError"/> not called.
    /// </summary>
    public bool HasError
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _errorAt != 0;
    }

    /// <summary>
    /// The first word of the last error: <c>ERR</c>, <c>WRONGTYPE</c>, …. Valid until more is written.
    /// </summary>
    public ReadOnlySpan<byte> ErrorCode
    {
        get
        {
            var message = _buffer.Written[(_errorAt - 1)..];
            var end = message.IndexOfAny(" \r\n"u8);
            return end < 0 ? message : message[..end];
        }
    }

    /// <summary>The size of the current reply so far.</summary>
    public int WrittenBytes => _buffer.Length - _buffer.ReplyStart;

    /// <summary>Accounts for its buffer; null if nothing does.</summary>
    public IReplyClaim? Claim => _buffer.Claim;

    internal int MaxBytes => _buffer.MaxReplyBytes;

    /// <summary>Refuses the current reply if this size, counted from its start, exceeds the limit.</summary>
    /// <remarks>The size is a lower bound, so the buffer may grow to it at once.</remarks>
    /// <exception cref="ReplyTooLongException">It does.</exception>
    public void ThrowIfTooLong(long bytes) => _buffer.Expect(bytes);

    /// <summary>Begins the reply to a command, in its format.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Begin(ReplyFormat format)
    {
        Format = format;
        _awaited = 0;
        _errorAt = 0;
        _buffer.BeginReply();
    }

    /// <summary>Has <see cref="HasError"/> answer false until the next error.</summary>
    public void ForgetError() => _errorAt = 0;

    /// <summary>
    /// Takes back all that was written since <see cref="Begin"/>, or since the reply within it began.
    /// </summary>
    public void Rollback()
    {
        _awaited = _isNested ? long.MaxValue : 0;
        _errorAt = 0;
        _buffer.Rollback();
    }

    /// <summary>Adds what is no reply, in the format of the connection, before one that has just begun.</summary>
    internal void Insert(ReadOnlySpan<byte> message) => _buffer.Append(message);

    /// <summary><c>OK</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Ok()
    {
        if (Format != ReplyFormat.Text)
            _buffer.Write("+OK\r\n"u8);
        else
            TextLine("OK"u8);
    }

    /// <summary>A status: one line that needs no quoting.</summary>
    public void Simple(ReadOnlySpan<byte> status)
    {
        if (Format == ReplyFormat.Text)
            TextLine(status);
        else
            Line('+', status);
    }

    /// <summary>
    /// An error that begins with its code. Line ends inside it become blanks: it is one line on the wire.
    /// </summary>
    public void Error(string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        // Bytes of the client that an error repeats are carried as Latin-1, and so come back as they were sent.
        var text = message.Length <= 256 ? stackalloc byte[message.Length] : new byte[message.Length];
        Encoding.Latin1.GetBytes(message, text);
        Error(text);
    }

    /// <summary>As <see cref="Error(string)"/>, of bytes.</summary>
    public void Error(ReadOnlySpan<byte> message)
    {
        if (Format == ReplyFormat.Text && !message.StartsWith("ERR "u8))
            _buffer.Write("ERR "u8);
        else if (Format != ReplyFormat.Text)
            _buffer.Write("-"u8);
        _errorAt = _buffer.Length + 1;
        var line = _buffer.Reserve(message.Length);
        message.CopyTo(line);
        line.Replace((byte)'\r', (byte)' ');
        line.Replace((byte)'\n', (byte)' ');
        _buffer.Advance(message.Length);
        End();
    }

    /// <summary>An integer.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Integer(long value)
    {
        if (Format == ReplyFormat.Text)
            TextInteger(value);
        else
            Number(':', value);
    }

    /// <summary>A byte string.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Bulk(ReadOnlySpan<byte> value)
    {
        if (Format == ReplyFormat.Text)
        {
            TextBulk(value);
            return;
        }
        // "$" length CRLF value CRLF, in one reservation.
        var room = _buffer.Reserve(value.Length + AsciiInteger.MaxLength + 5);
        room[0] = (byte)'$';
        var at = 1 + AsciiInteger.Write(room[1..], value.Length);
        room[at++] = (byte)'\r';
        room[at++] = (byte)'\n';
        value.CopyTo(room[at..]);
        at += value.Length;
        room[at++] = (byte)'\r';
        room[at++] = (byte)'\n';
        _buffer.Advance(at);
    }

    /// <summary>A byte string that the caller must fill before it writes more. Not for the text format.</summary>
    public Span<byte> BulkToFill(int length)
    {
        var room = _buffer.Reserve(length + AsciiInteger.MaxLength + 5);
        room[0] = (byte)'$';
        var at = 1 + AsciiInteger.Write(room[1..], length);
        "\r\n"u8.CopyTo(room[at..]);
        "\r\n"u8.CopyTo(room[(at + 2 + length)..]);
        _buffer.Advance(at + length + 4);
        return room.Slice(at + 2, length);
    }

    /// <summary>A byte string, given as text and sent as UTF-8.</summary>
    public void Bulk(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        Bulk(Encoding.UTF8.GetBytes(value));
    }

    /// <summary>No value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Null()
    {
        if (Format == ReplyFormat.Resp2)
            _buffer.Write("$-1\r\n"u8);
        else
            NullOf(Format);
    }

    /// <summary>No array.</summary>
    public void NullArray()
    {
        if (Format == ReplyFormat.Resp2)
            _buffer.Write("*-1\r\n"u8);
        else
            NullOf(Format);
    }

    /// <summary>A floating point number.</summary>
    public void Double(double value)
    {
        Span<byte> digits = stackalloc byte[AsciiDouble.MaxLength];
        Double(digits[..AsciiDouble.Write(digits, value)]);
    }

    /// <summary>A floating point number that is already printed.</summary>
    public void Double(ReadOnlySpan<byte> text)
    {
        if (Format == ReplyFormat.Resp3)
            Line(',', text);
        else
            Bulk(text);
    }

    /// <summary>An integer of any length, in decimal digits.</summary>
    public void BigNumber(ReadOnlySpan<byte> digits)
    {
        if (Format == ReplyFormat.Resp3)
            Line('(', digits);
        else
            Bulk(digits);
    }

    /// <summary>True or false.</summary>
    public void Boolean(bool value)
    {
        if (Format == ReplyFormat.Resp3)
            _buffer.Write(value ? "#t\r\n"u8 : "#f\r\n"u8);
        else
            Integer(value ? 1 : 0);
    }

    private void NullOf(ReplyFormat format)
    {
        if (format == ReplyFormat.Text)
            TextLine("(nil)"u8);
        else
            _buffer.Write("_\r\n"u8);
    }

    private void Line(char type, ReadOnlySpan<byte> text)
    {
        var room = _buffer.Reserve(text.Length + 3);
        room[0] = (byte)type;
        text.CopyTo(room[1..]);
        room[text.Length + 1] = (byte)'\r';
        room[text.Length + 2] = (byte)'\n';
        _buffer.Advance(text.Length + 3);
    }

    private void Number(char type, long value)
    {
        var room = _buffer.Reserve(AsciiInteger.MaxLength + 3);
        room[0] = (byte)type;
        var at = 1 + AsciiInteger.Write(room[1..], value);
        room[at++] = (byte)'\r';
        room[at++] = (byte)'\n';
        _buffer.Advance(at);
    }

    // Ends a line in the format at hand.
    private void End()
    {
        if (Format == ReplyFormat.Text)
            TextEnd();
        else
            _buffer.Write("\r\n"u8);
    }
}
