using KvStore.Core.Log;
using KvStore.Core.Replication.Lifecycle;

namespace KvStore.Node.Reporting;

/// <summary>The log lines of a data folder's repair from the peers, and of its old files during a load.</summary>
internal sealed class RepairLog(ILoggingAdapter log)
{
    public void Waiting(string folder, CorruptLogException? damage, long patienceMs) => log.Error(
        "the data folder {0} is damaged ({1}): waiting {2} s for a peer to repair it from",
        folder,
        damage is null ? "its repair was interrupted" : damage.Finding,
        patienceMs / 1000);

    public void Decided(DiscardVerdict verdict) => log.Warning(
        "{0}: keeping the damaged files, loading from the peers, and merging the intact records",
        verdict switch
        {
            DiscardVerdict.Covered => "a peer has the unreadable data",
            DiscardVerdict.Outvoted => "intact voters have every unreadable commit",
            DiscardVerdict.Pooled => "all voters are present, and repair each other",
            _ => "an operator has accepted the loss",
        });

    public void Copied(string folder) => log.Info(
        "the data folder {0} is a copy and may be outdated, so this node votes only after it has synced with any peers",
        folder);

    public void GivingUpOldFiles() => log.Warning(
        "the disk has no room for both the old data and the data being loaded, so the old files are deleted now");

    public void NotKept(string error) =>
        log.Error("the damaged files could not be kept, so everything after the damage is dropped: {0}", error);

    public void NotMerged() => log.Warning(
        "some intact records were not merged, and are only in the damaged files: "
        + "this node has joined as a new replica, the files were moved, or an older release began the repair");

    public void NotEnded(string error) => log.Error(
        "the file '{0}' can't be deleted, so the node answers LOADING and retries: {1}",
        KeepDamagedFiles.Marker,
        error);

    public void Repaired(IReadOnlyList<string> kept, bool isAccepted) => log.Warning(
        "the data folder was repaired{0}; check the disk. The damaged files are in {1}",
        isAccepted ? "" : " from the peers",
        string.Join(" and ", kept));
}
