namespace KvStore.Core;

/// <summary>The cluster or the data folder uses a protocol that this build does not speak.</summary>
public sealed class OutdatedBuildException : Exception
{
    /// <summary>Creates the exception.</summary>
    public OutdatedBuildException()
    {
    }

    /// <summary>Creates the exception with a message for the operator.</summary>
    public OutdatedBuildException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public OutdatedBuildException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
