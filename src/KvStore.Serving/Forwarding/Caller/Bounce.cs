using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>A request that has ended without running its first command, or that may run it again.</summary>
/// <param name="Link">The link that it took.</param>
/// <param name="Target">Why it went to that node.</param>
/// <param name="Outcome">How it ended.</param>
/// <param name="Epoch">The epoch of the callee's map when it replied.</param>
internal sealed record Bounce(OutgoingLink Link, Target Target, RunOutcome Outcome, long Epoch)
{
    public Bounce(SessionHandle handle)
        : this(handle.Link, handle.Target, handle.Outcome!.Value, handle.Epoch)
    {
    }
}
