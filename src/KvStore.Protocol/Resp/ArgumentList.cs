namespace KvStore.Protocol.Resp;

/// <summary>
/// Arguments of commands in memory of their own: of those that a transaction has queued, whose batch is long gone when
/// they are executed, and of those that no client has sent as they are, but a command puts together.
/// </summary>
public sealed class ArgumentList
{
    private byte[] _bytes = [];
    private ArgumentRange[] _ranges = [];
    private int _length;

    /// <summary>How many there are, over all commands.</summary>
    public int Count { get; private set; }

    /// <summary>Adds an argument behind the others.</summary>
    public void Add(ReadOnlySpan<byte> argument)
    {
        Reserve(argument.Length, 1);
        Append(argument);
    }

    /// <summary>Adds all arguments of a command.</summary>
    public void Add(RequestArguments arguments)
    {
        var bytes = 0L;
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length;
        Reserve(bytes, arguments.Count);
        for (var i = 0; i < arguments.Count; i++)
            Append(arguments[i]);
    }

    /// <summary>
    /// The arguments of one command: <paramref name="count"/> of them from <paramref name="first"/> on. Valid until the
    /// next <see cref="Clear"/>.
    /// </summary>
    public RequestArguments Take(int first, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(first);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count - first);
        return new RequestArguments(_ranges, _bytes, first, count);
    }

    /// <summary>Forgets them. The memory stays, for those that come next.</summary>
    public void Clear()
    {
        Count = 0;
        _length = 0;
    }

    /// <summary>Forgets them, and gives back the memory.</summary>
    public void Release()
    {
        Clear();
        _bytes = [];
        _ranges = [];
    }

    /// <summary>Makes room for so many more arguments, with so many bytes in all.</summary>
    public void Reserve(long bytes, int arguments)
    {
        var needed = checked((int)(_length + bytes));
        // The options after a large value must not double the array.
        var spare = bytes > RequestLimits.LargeRequestBytes ? 1024 : 0;
        if (_bytes.Length < needed)
            Array.Resize(ref _bytes, Math.Max((int)Math.Min(_bytes.Length * 2L, Array.MaxLength), needed + spare));
        if (_ranges.Length - Count < arguments)
            Array.Resize(ref _ranges, Math.Max(Math.Max(4, _ranges.Length * 2), Count + arguments));
    }

    private void Append(ReadOnlySpan<byte> argument)
    {
        argument.CopyTo(_bytes.AsSpan(_length));
        _ranges[Count++] = new ArgumentRange(_length, argument.Length);
        _length += argument.Length;
    }
}
