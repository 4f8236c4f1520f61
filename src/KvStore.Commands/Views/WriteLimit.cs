namespace KvStore.Commands.Views;

/// <summary>
/// Bounds the write amplification of one command. Each member of a collection is a record that repeats the key, so a
/// long key and many short members would turn a small request into gigabytes of memory, log and messages.
/// </summary>
internal static class WriteLimit
{
    /// <summary>The most repeated bytes of one command: a key of 1 KiB with as many members as a request has.</summary>
    public const long MaxRepeatedBytes = 1L << 30;

    /// <summary>Names up to this length are never refused, so that a collection of any size can be renamed.</summary>
    private const int ShortNameBytes = 256;

    /// <summary>The cost of records that each repeat a key, and perhaps other names, of this length.</summary>
    public static long CostOf(int nameBytes, long records) => nameBytes > ShortNameBytes ? nameBytes * records : 0;

    /// <summary>Call it before the first write.</summary>
    /// <exception cref="WriteTooLongException">The command must write nothing.</exception>
    public static void Check(int nameBytes, long records) => Check(CostOf(nameBytes, records));

    /// <inheritdoc cref="Check(int, long)"/>
    public static void Check(long cost)
    {
        if (cost > MaxRepeatedBytes)
            throw TooLong(cost);
    }

    private static WriteTooLongException TooLong(long cost) =>
        new($"each member repeats the key, and {cost} such bytes exceed the limit of {MaxRepeatedBytes} for one "
            + "command; use a shorter key or fewer members");
}

/// <summary>A command would exceed <see cref="WriteLimit"/>. The executor replies with the message.</summary>
public sealed class WriteTooLongException : Exception
{
    /// <summary>Creates the exception.</summary>
    public WriteTooLongException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    public WriteTooLongException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public WriteTooLongException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
