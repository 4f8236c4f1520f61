using KvStore.Commands.Sessions;

namespace KvStore.Commands.Execution.Slices;

/// <summary>A wait for the next slice of the store's time, granted after a round of the others.</summary>
public abstract class SliceWait : ISuspension
{
    /// <summary>True once it may go on.</summary>
    public bool IsOver { get; protected set; }

    /// <inheritdoc/>
    public virtual bool HasRead => false;

    /// <inheritdoc/>
    public virtual bool IsBlocked => true;

    /// <summary>Has it go on when the store looks at what it holds.</summary>
    public void GoOn() => IsOver = true;
}

/// <summary>A batch has spent its <see cref="BatchBudget"/>, and waits between two commands.</summary>
public sealed class BatchYield : SliceWait
{
    /// <inheritdoc/>
    public override bool IsBlocked => false;
}
