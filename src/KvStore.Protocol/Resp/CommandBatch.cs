using System.Buffers;
using System.Runtime.CompilerServices;

namespace KvStore.Protocol.Resp;

/// <summary>Where one argument lies, as an offset into its command's buffer.</summary>
public readonly record struct ArgumentRange(int Offset, int Length);

/// <summary>One parsed request: a command with its arguments, or the error that stands in its place.</summary>
public readonly struct RequestCommand
{
    internal RequestCommand(CommandShape? command, byte[] buffer, int firstArgument, int argumentCount, bool isText)
    {
        Command = command;
        Buffer = buffer;
        FirstArgument = firstArgument;
        ArgumentCount = argumentCount;
        IsText = isText;
    }

    internal RequestCommand(RequestError error, bool isText)
    {
        Error = error;
        Buffer = [];
        IsText = isText;
    }

    /// <summary>What to execute; null when there is no command of the name, or <see cref="Error"/> is set.</summary>
    public CommandShape? Command { get; }

    /// <summary>Why there is nothing to execute.</summary>
    public RequestError? Error { get; }

    /// <summary>How many arguments there are, the name included.</summary>
    public int ArgumentCount { get; }

    /// <summary>True when it came as a line of text, and is answered in text.</summary>
    public bool IsText { get; }

    /// <summary>The bytes that the arguments lie in: the transport's segment, or the parser's scratch.</summary>
    internal byte[] Buffer { get; }

    internal int FirstArgument { get; }
}

/// <summary>The arguments of one request, the name included. Valid until the batch is reset.</summary>
public readonly struct RequestArguments
{
    private readonly ArgumentRange[] _ranges;
    private readonly byte[] _buffer;
    private readonly int _first;

    internal RequestArguments(ArgumentRange[] ranges, byte[] buffer, int first, int count)
    {
        _ranges = ranges;
        _buffer = buffer;
        _first = first;
        Count = count;
    }

    /// <summary>How many there are.</summary>
    public int Count { get; }

    internal byte[] Buffer => _buffer;

    internal ReadOnlySpan<ArgumentRange> Ranges => _ranges.AsSpan(_first, Count);

    /// <summary>Those from one on: of a command that another one is given.</summary>
    public RequestArguments From(int index) => new(_ranges, _buffer, _first + index, Count - index);

    /// <summary>Argument <paramref name="index"/>, below <see cref="Count"/>; 0 is the command's name.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            var range = _ranges[_first + index];
            return new ReadOnlySpan<byte>(_buffer, range.Offset, range.Length);
        }
    }
}

/// <summary>
/// All complete requests of one read, and the buffer that their replies go to. Flat and reused: a connection has one,
/// which it fills, hands to the store, flushes and resets. Never touched by two threads at once; who holds it owns it.
/// </summary>
public sealed class CommandBatch
{
    // Beyond this, bookkeeping that one huge request made grow is given back at the reset.
    private const int RetainedArguments = 4 * 1024;

    private RequestCommand[] _commands = new RequestCommand[16];
    private ArgumentRange[] _arguments = new ArgumentRange[64];
    private Stack<byte[]>? _rented;
    private bool _hasAddedLarge;

    /// <summary>Creates an empty batch whose replies stay within <paramref name="limits"/>.</summary>
    public CommandBatch(RequestLimits limits)
    {
        ArgumentNullException.ThrowIfNull(limits);
        Output = new ReplyBuffer(limits.MaxReplyBytes);
        Reply = new ReplyWriter(Output);
    }

    /// <summary>The reply bytes; the connection sends and then clears them.</summary>
    public ReplyBuffer Output { get; }

    /// <summary>Where the executor writes the replies.</summary>
    public ReplyWriter Reply { get; }

    /// <summary>How many requests there are.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// The next request to execute; moved on by the executor, which may pause in the middle of a batch.
    /// </summary>
    public int Next { get; set; }

    /// <summary>True when no further request is taken before the batch was executed and reset.</summary>
    public bool IsFull => HasLargeRequest
        || Count >= RequestLimits.MaxCommandsPerBatch || ArgumentTotal >= RequestLimits.MaxCommandsPerBatch * 16;

    /// <summary>True if a request lies in a buffer above <see cref="RequestLimits.LargeRequestBytes"/>.</summary>
    public bool HasLargeBuffer => HasLargeRequest || _hasAddedLarge;

    /// <summary>True if the parser has seen the start of a request that follows these.</summary>
    public bool HasMoreInput { get; internal set; }

    /// <summary>True if the previous batch had <see cref="HasMoreInput"/>, so that both are one pipeline.</summary>
    public bool IsContinuation { get; private set; }

    /// <summary>Such a request ends the batch, so that no later command that blocks keeps its memory.</summary>
    internal bool HasLargeRequest { get; set; }

    internal int ArgumentTotal { get; private set; }

    /// <summary>The request at <paramref name="index"/>.</summary>
    public ref readonly RequestCommand this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _commands[index];
    }

    /// <summary>Whether a request that is not executed yet may write.</summary>
    public bool HasWritesAhead => HasWritesFrom(Next);

    /// <summary>Whether any request, executed or not, may write or have written.</summary>
    public bool HasWrites => HasWritesFrom(0);

    /// <summary>Replaces all replies by one error, and drops the requests that were not executed.</summary>
    public void Abandon(string error)
    {
        var format = Count > 0 && _commands[0].IsText ? ReplyFormat.Text : ReplyFormat.Resp2;
        Output.Clear();
        Reply.Begin(format);
        Reply.Error(error);
        Next = Count;
    }

    /// <summary>
    /// Argument <paramref name="argument"/> of request <paramref name="command"/>; 0 is the command's name.
    /// </summary>
    public ReadOnlySpan<byte> Argument(int command, int argument)
    {
        ref var request = ref _commands[command];
        ArgumentOutOfRangeException.ThrowIfNegative(argument);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(argument, request.ArgumentCount);
        return ArgumentsOf(in request)[argument];
    }

    /// <summary>The arguments of a request of this batch.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public RequestArguments ArgumentsOf(ref readonly RequestCommand request) =>
        new(_arguments, request.Buffer, request.FirstArgument, request.ArgumentCount);

    /// <summary>The bytes in all arguments of a command.</summary>
    public long SizeOf(int command)
    {
        var (arguments, bytes) = (ArgumentsOf(in this[command]), 0L);
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length;
        return bytes;
    }

    /// <summary>Forgets the requests, executed or not, and lets go of their buffers. The output stays.</summary>
    public void Reset()
    {
        if (Count > 0)
            IsContinuation = HasMoreInput;
        Array.Clear(_commands, 0, Count);
        Count = 0;
        Next = 0;
        (HasLargeRequest, _hasAddedLarge) = (false, false);
        ArgumentTotal = 0;
        if (_arguments.Length > RetainedArguments)
            _arguments = new ArgumentRange[64];
        while (_rented is { Count: > 0 })
            ArrayPool<byte>.Shared.Return(_rented.Pop());
    }

    /// <summary>Adds a request that was not parsed here. Its bytes must stay as they are until the reset.</summary>
    public void Add(CommandShape command, RequestArguments arguments)
    {
        var first = ArgumentTotal;
        _hasAddedLarge |= arguments.Buffer.Length > RequestLimits.LargeRequestBytes;
        foreach (var range in arguments.Ranges)
            AddArgument(range.Offset, range.Length);
        AddCommand(command, arguments.Buffer, first, isText: false);
    }

    /// <summary>Gives a request other arguments, whose bytes must stay as they are until the reset.</summary>
    public RequestArguments Rewrite(int index, RequestArguments arguments)
    {
        var (first, old) = (ArgumentTotal, _commands[index]);
        foreach (var range in arguments.Ranges)
            AddArgument(range.Offset, range.Length);
        _commands[index] = new RequestCommand(old.Command, arguments.Buffer, first, arguments.Count, old.IsText);
        return ArgumentsOf(in _commands[index]);
    }

    /// <summary>Puts a request into an earlier place, before the batch has begun.</summary>
    public void Move(int from, int to)
    {
        if (from != to)
            _commands[to] = _commands[from];
    }

    /// <summary>Drops the requests from a place on.</summary>
    public void Truncate(int count)
    {
        Array.Clear(_commands, count, Count - count);
        Count = count;
    }

    /// <summary>Takes over an array of the shared pool into which requests of this batch point.</summary>
    internal void ReturnAtReset(byte[] rented) => (_rented ??= new()).Push(rented);

    internal ReadOnlySpan<ArgumentRange> Arguments(int first, int count) => _arguments.AsSpan(first, count);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddArgument(int offset, int length)
    {
        var arguments = _arguments;
        var at = ArgumentTotal;
        if ((uint)at >= (uint)arguments.Length)
            arguments = GrowArguments();
        arguments[at] = new ArgumentRange(offset, length);
        ArgumentTotal = at + 1;
    }

    internal void DropArguments(int first) => ArgumentTotal = first;

    internal void AddCommand(CommandShape? command, byte[] buffer, int firstArgument, bool isText) =>
        Add(new RequestCommand(command, buffer, firstArgument, ArgumentTotal - firstArgument, isText));

    internal void AddError(RequestError error, bool isText) => Add(new RequestCommand(error, isText));

    private bool HasWritesFrom(int index)
    {
        for (var i = index; i < Count; i++)
        {
            if (_commands[i].Command is { } command && command.MayWriteWith(ArgumentsOf(in _commands[i])))
                return true;
        }
        return false;
    }

    private void Add(in RequestCommand command)
    {
        if (Count == _commands.Length)
            Array.Resize(ref _commands, _commands.Length * 2);
        _commands[Count++] = command;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ArgumentRange[] GrowArguments()
    {
        Array.Resize(ref _arguments, _arguments.Length * 2);
        return _arguments;
    }
}
