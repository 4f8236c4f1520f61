using KvStore.Commands.Sessions;

namespace KvStore.Commands.Views;

/// <summary>The result of work on the disk's thread. It is set and read on the store's turn.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class DiskResult<T> : IContinuation
{
    /// <inheritdoc/>
    public bool IsOver { get; private set; }

    /// <summary>The value, once the work has succeeded.</summary>
    public T? Value { get; private set; }

    /// <summary>Why the work failed, in words for the user; otherwise null.</summary>
    public Exception? Error { get; private set; }

    /// <summary>Ends the work with a value.</summary>
    public void Succeed(T value) => (IsOver, Value) = (true, value);

    /// <summary>Ends the work with an error, and returns this result.</summary>
    public DiskResult<T> Fail(Exception error)
    {
        (IsOver, Error) = (true, error);
        return this;
    }
}
