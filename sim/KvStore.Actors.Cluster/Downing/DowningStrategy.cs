namespace KvStore.Actors.Membership.Downing;

/// <summary>Which side of a split goes.</summary>
internal enum DowningVerdict : byte
{
    /// <summary>This side stays.</summary>
    DownUnreachable,

    /// <summary>The other side stays, if it decides alike; this one goes.</summary>
    DownReachable,

    /// <summary>Nothing can be known to be safe, so everybody goes.</summary>
    DownAll,

    /// <summary>
    /// Members with contradicting connections go, and beside them those that a split among the rest costs.
    /// </summary>
    DownIndirectlyConnected,
}

/// <summary>
/// Decides a split from what this side sees. The sides cannot talk, so each strategy must come to complementary
/// verdicts from views that differ only in who is out of reach. The rules are those of Akka's split brain resolver, but
/// that no decision spares joining members alone: https://getakka.net/articles/clustering/split-brain-resolver.html
/// </summary>
internal closed record DowningStrategy
{
    /// <summary>The verdict on a view with an unreachable member.</summary>
    public abstract DowningVerdict Decide(SplitView view);

    /// <summary>Who is to be marked as Down by that verdict.</summary>
    public IReadOnlyList<Member> NodesToDown(SplitView view, DowningVerdict verdict) => verdict switch
    {
        DowningVerdict.DownUnreachable => [.. view.Downable.Where(view.IsUnreachable)],
        DowningVerdict.DownReachable => [.. view.Downable.Where(m => !view.IsUnreachable(m))],
        DowningVerdict.DownAll => [.. view.Downable],
        _ => WithTheIndirectlyConnected(view),
    };

    private IReadOnlyList<Member> WithTheIndirectlyConnected(SplitView view)
    {
        var nodes = view.IndirectlyConnected.ToHashSet();
        if (view.HasUnreachableBeyondTheIndirectlyConnected)
        {
            var rest = view.WithoutDoubtsAmongIndirectlyConnected();
            var verdict = Decide(rest);
            // Doubts that still contradict each other: no side can be sure of what the other one sees.
            if (verdict == DowningVerdict.DownIndirectlyConnected)
                return NodesToDown(view, DowningVerdict.DownAll);
            nodes.UnionWith(NodesToDown(rest, verdict).Select(static m => m.UniqueAddress));
        }
        // A member that is only joining has no cluster without those that let it in. Spared alone it would move itself
        // to Up and go on as a cluster that no other node knows; downed with them, it asks the others to be let in.
        return view.Count(role: null).All(m => nodes.Contains(m.UniqueAddress))
            ? NodesToDown(view, DowningVerdict.DownAll)
            : [.. view.Downable.Where(m => nodes.Contains(m.UniqueAddress))];
    }
}

/// <summary>No member survives a split: for operators who would rather start everything again.</summary>
internal sealed record DownAllNodes : DowningStrategy
{
    public override DowningVerdict Decide(SplitView view) => DowningVerdict.DownAll;

    public override string ToString() => "down-all";
}
