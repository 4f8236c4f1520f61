namespace KvStore.Commands.Views;

/// <summary>
/// A command for one type of value met a key of another. The keyspace throws it, and the executor answers Redis's
/// <c>WRONGTYPE</c>, so that no command has to ask.
/// </summary>
public sealed class WrongTypeException : Exception
{
    /// <summary>Creates the exception.</summary>
    public WrongTypeException()
        : base("Operation against a key holding the wrong kind of value")
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    public WrongTypeException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public WrongTypeException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
