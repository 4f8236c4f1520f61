namespace KvStore.Core.Replication.MutationStreams;

/// <content>The number to which a boundary is raised when it is proposed or lifted.</content>
internal sealed partial class Origins
{
    /// <summary>The highest number of an origin that is here, or at least may be, also beyond a gap.</summary>
    public long HighestOf(IncarnationId origin)
    {
        if (origin == context.Identity.Incarnation || Find(origin) is not { HoldsBeyond: true } progress)
            return AppliedOf(origin);
        return progress.Beyond.Count > 0 ? progress.Beyond[^1].Last : progress.Applied + 1;
    }
}
