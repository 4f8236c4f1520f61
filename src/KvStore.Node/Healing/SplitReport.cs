using KvStore.Serving.Views;

namespace KvStore.Node.Healing;

/// <summary>Tells the operator of other clusters, in the log and in INFO.</summary>
internal sealed class SplitReport(SplitWatch watch, OwnSide own, NodeEndpoints endpoints, ILoggingAdapter log)
{
    public const string NotOfThisDatabase =
        "it is a different database or was forgotten, so merging the clusters discards one side's data";

    /// <summary>Whether the log has reported a split, and not yet its end.</summary>
    public bool IsAnnounced { get; private set; }

    public void AppendInfo(InfoText info)
    {
        info.Field("clusters_outside", watch.Others.Count);
        var index = 0;
        var mine = watch.Others.Count == 0 ? null : own.Picture();
        foreach (var other in watch.Others)
        {
            var picture = other.Picture;
            info.Field(
                $"outside{index++}",
                $"members={picture.Members.Count},replicas={picture.Replicas.Count},registered_here={own.Registered(picture).Count},this_side={Side(mine!, picture)},agreed={(other.AgreedSinceMs is null ? "no" : "yes")},addresses={picture.Places.Replace(", ", " ", StringComparison.Ordinal)}");
        }
    }

    public void Announce(ClusterPicture mine)
    {
        if (watch.Others.Count == 0)
        {
            if (IsAnnounced)
                log.Info("the other cluster is no longer detected");
            IsAnnounced = false;
            return;
        }
        if (IsAnnounced)
            return;
        IsAnnounced = true;
        var theirs = watch.Others[0].Picture;
        var known = own.Registered(theirs);
        var theirData = known.Count == 0
            ? "with other groups of this database"
            : $"with the replicas {string.Join(", ", known.Select(static r => r.Name))}";
        var gateway = endpoints.Gateway?.ToString() ?? "a node's gateway";
        log.Warning(
            "{0} members at {1} are running outside this cluster of {2}, {3}",
            theirs.Members.Count,
            theirs.Places,
            mine.Members.Count,
            !own.IsRecognised(theirs)
                ? $"and none of their replicas is registered here: {NotOfThisDatabase}. To merge them anyway: kv cluster heal --at {gateway}"
                : $"{theirData}: the cluster has split in two. "
                    + $"If they do not merge within a minute: kv cluster heal --at {gateway}");
    }

    private static string Side(ClusterPicture mine, ClusterPicture theirs) => Sides.IsLesser(mine, theirs) switch
    {
        true => "gives_way",
        false => "stays",
        null => "undecided",
    };
}
