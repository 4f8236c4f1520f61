namespace KvStore.Simulator.Runtime;

/// <summary>
/// There are more events than any sound run has: something brings forth more of its kind, and would take all time and
/// memory.
/// </summary>
internal sealed class EventStormException : Exception
{
    public EventStormException()
    {
    }

    public EventStormException(string message)
        : base(message)
    {
    }

    public EventStormException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
