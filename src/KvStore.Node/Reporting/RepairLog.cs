using KvStore.Core.Log;

namespace KvStore.Node.Reporting;

/// <summary>The log lines of a data folder's repair from the peers.</summary>
internal sealed class RepairLog(ILoggingAdapter log)
{
    public void Waiting(string folder, CorruptLogException? damage, long patienceMs) => log.Error(
        "the data folder {0} is damaged ({1}): waiting {2} s for a peer to repair it from",
        folder,
        damage is null ? "its repair was interrupted" : $"{damage.File}, offset {damage.Offset}: {damage.What}",
        patienceMs / 1000);

    public void Found(string donor) =>
        log.Warning("'{0}' serves this database: keeping the damaged files, and loading from the peers", donor);

    public void Repaired(IReadOnlyList<string> kept) => log.Warning(
        "the data folder was repaired from the peers; check the disk, then delete the damaged files in {0}",
        string.Join(" and ", kept));
}
