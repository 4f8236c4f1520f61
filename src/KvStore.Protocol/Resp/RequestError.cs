namespace KvStore.Protocol.Resp;

/// <summary>Why a request could not become a command.</summary>
public enum RequestErrorKind
{
    /// <summary>The stream is not the protocol; what follows cannot be framed, so the connection closes.</summary>
    Protocol,

    /// <summary>The request was well formed and skipped, because it exceeds a limit. The connection goes on.</summary>
    Limit,

    /// <summary>A text line that cannot be cut into arguments. It costs that line only.</summary>
    Line,
}

/// <summary>
/// Stands in a batch where the command would have stood, so that the error is answered in the order of the requests.
/// </summary>
/// <param name="Kind">What is to happen with the connection.</param>
/// <param name="Message">The error line without the leading <c>-</c>, beginning with its code (<c>ERR</c>).</param>
public sealed record RequestError(RequestErrorKind Kind, string Message)
{
    internal static RequestError InvalidMultibulkLength { get; } = Protocol("invalid multibulk length");

    internal static RequestError InvalidBulkLength { get; } = Protocol("invalid bulk length");

    internal static RequestError TooBigMultibulkCount { get; } = Protocol("too big mbulk count string");

    internal static RequestError TooBigBulkCount { get; } = Protocol("too big bulk count string");

    internal static RequestError MissingCrLf { get; } = Protocol("expected CRLF after bulk string");

    internal static RequestError ControlByte { get; } = Protocol("a request begins with a control byte");

    internal static RequestError UnbalancedQuotes { get; } =
        new(RequestErrorKind.Line, "ERR Protocol error: unbalanced quotes in request");

    internal static RequestError CrLineEnds { get; } = new(
        RequestErrorKind.Line,
        "ERR Protocol error: a carriage return (CR) alone does not end a line; end each command with LF or CRLF");

    internal static RequestError Utf16 { get; } = Protocol("the input is UTF-16; send it as UTF-8");

    /// <summary>True when nothing after this can be read.</summary>
    public bool Closes => Kind == RequestErrorKind.Protocol;

    internal static RequestError ExpectedDollar(byte got) =>
        // Redis prints the byte raw, and a line end inside an error as a blank.
        Protocol($"expected '$', got '{(got is (byte)'\r' or (byte)'\n' ? ' ' : (char)got)}'");

    /// <summary>The limit that an argument of a command would break by its length; null for none.</summary>
    /// <param name="command">The command; null for one that there is not.</param>
    /// <param name="index">The argument; 0 is the command's name.</param>
    /// <param name="count">How many arguments there are.</param>
    /// <param name="bytes">Its length.</param>
    /// <param name="limits">The limits.</param>
    public static RequestError? OfArgument(
        CommandShape? command, int index, int count, long bytes, RequestLimits limits)
    {
        if (command?.IsKey(index, count) != true)
            return bytes > limits.MaxValueBytes ? ValueTooLong(bytes, limits) : null;
        return OfKey(command, bytes, limits);
    }

    /// <summary>The limit that a key of this length would break; null for none.</summary>
    public static RequestError? OfKey(CommandShape command, long bytes, RequestLimits limits)
    {
        var longest = command.MayWrite ? limits.MaxKeyBytes : RequestLimits.LongestKeyBytes;
        return bytes > longest ? KeyTooLong(bytes, limits with { MaxKeyBytes = longest }) : null;
    }

    /// <summary>A key, or the name of a channel, is longer than <see cref="RequestLimits.MaxKeyBytes"/>.</summary>
    public static RequestError KeyTooLong(long bytes, RequestLimits limits) =>
        Exceeds("key", bytes, limits.MaxKeyBytes);

    /// <summary>A value would be longer than <see cref="RequestLimits.MaxValueBytes"/>.</summary>
    private static RequestError ValueTooLong(long bytes, RequestLimits limits) =>
        Exceeds("value", bytes, limits.MaxValueBytes);

    /// <summary>
    /// A field of a hash and its value, which the nodes exchange as one record, are together longer than
    /// <see cref="RequestLimits.MaxValueBytes"/>.
    /// </summary>
    public static RequestError FieldTooLong(long bytes, RequestLimits limits) => new(
        RequestErrorKind.Limit,
        $"ERR field and value of {bytes} bytes exceed kv.limits.value ({limits.MaxValueBytes} bytes)");

    /// <summary>The commands behind MULTI would be more than <see cref="RequestLimits.MaxTransactionBytes"/>.</summary>
    public static RequestError TransactionTooLong(long bytes, RequestLimits limits) => new(
        RequestErrorKind.Limit,
        $"ERR transaction of {bytes} bytes exceeds the limit of {limits.MaxTransactionBytes} bytes, "
            + "which follows from kv.limits.request");

    /// <summary>
    /// The keys that a connection watches would take more than <see cref="RequestLimits.MaxTransactionBytes"/>.
    /// </summary>
    public static RequestError WatchTooLong(long bytes, RequestLimits limits) => new(
        RequestErrorKind.Limit,
        $"ERR watched keys of {bytes} bytes exceed the limit of {limits.MaxTransactionBytes} bytes; "
            + "no keys are watched now");

    /// <summary>What came until the limit was passed; how long the whole would have been is not known yet.</summary>
    public static RequestError RequestTooLong(long bytes, RequestLimits limits) =>
        new(
            RequestErrorKind.Limit,
            $"ERR request of at least {bytes} bytes exceeds kv.limits.request ({limits.MaxRequestBytes} bytes)");

    /// <summary>A request or transaction is within the limits, but the node has no memory to receive it.</summary>
    public static RequestError LacksMemory(long roomBytes) => new(
        RequestErrorKind.Limit,
        $"OOM the request is longer than the {roomBytes} bytes that this node has memory for; not applied");

    internal static RequestError LineTooLong(RequestLimits limits) =>
        new(RequestErrorKind.Limit, $"ERR line exceeds kv.limits.line ({limits.MaxLineBytes} bytes)");

    internal static RequestError TooManyArguments(long count, RequestLimits limits) =>
        new(
            RequestErrorKind.Limit,
            $"ERR request of {count} arguments exceeds the limit of {limits.MaxArguments} arguments");

    private static RequestError Exceeds(string what, long bytes, int limit) =>
        new(RequestErrorKind.Limit, $"ERR {what} of {bytes} bytes exceeds kv.limits.{what} ({limit} bytes)");

    private static RequestError Protocol(string message) =>
        new(RequestErrorKind.Protocol, "ERR Protocol error: " + message);
}
