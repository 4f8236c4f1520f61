using KvStore.Commands.Sessions;
using KvStore.Core.Flow;

namespace KvStore.Commands.Execution.Slices;

/// <summary>The state of a command that goes on with its next slice of the store's time.</summary>
public abstract class SlicedWork : IContinuation
{
    /// <inheritdoc/>
    public bool IsOver => true;

    /// <inheritdoc/>
    public virtual bool HasRead => false;

    /// <inheritdoc/>
    public virtual bool IsBlocked => true;

    /// <inheritdoc/>
    public Wait? NextChange(Signals signals) => null;
}
