using KvStore.Core.Flow;

namespace KvStore.Serving.Pipeline.Waits;

/// <summary>
/// A wait for a state that nobody reports, such as the time or a state of the replica. The <see cref="ReadyQueue"/>
/// tests it after every input, once for all the connections that share it.
/// </summary>
/// <param name="reason">The word under which reports show it.</param>
/// <param name="isMet">Says whether it should end.</param>
public sealed class Condition(string reason, Func<bool> isMet) : Wait(reason)
{
    /// <inheritdoc/>
    public override bool Test()
    {
        if (!IsOver && isMet())
            End();
        return IsOver;
    }
}

/// <summary>A wait for the next slice of the store's time, which is granted after a round of the others.</summary>
internal sealed class SliceWait() : Wait("turn")
{
    public override void Cancel() => End();
}
