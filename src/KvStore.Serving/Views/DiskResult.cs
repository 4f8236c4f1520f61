using KvStore.Commands.Sessions;
using KvStore.Core.Flow;

namespace KvStore.Serving.Views;

/// <summary>The result of work on the disk's thread. It is set and read on the store's turn.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class DiskResult<T> : IContinuation
{
    private readonly Wait _end = new("disk");

    /// <inheritdoc/>
    public bool IsOver => _end.IsOver;

    /// <summary>The value, once the work has succeeded.</summary>
    public T? Value { get; private set; }

    /// <summary>Why the work failed, in words for the user; otherwise null.</summary>
    public Exception? Error { get; private set; }

    /// <inheritdoc/>
    public Wait NextChange(Signals signals) => _end;

    /// <summary>Ends the work with a value.</summary>
    public void Succeed(T value)
    {
        Value = value;
        _end.End();
    }

    /// <summary>Ends the work with an error, and returns this result.</summary>
    public DiskResult<T> Fail(Exception error)
    {
        Error = error;
        _end.End();
        return this;
    }
}
