using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;

namespace KvStore.Node.Observation;

/// <summary>The rules of <see cref="Concerns"/> for voters, the clock, the disk, security and backups.</summary>
internal static class UpkeepConcerns
{
    /// <summary>The fewest voters that keep a majority when one fails.</summary>
    private const int TolerantVoters = 3;

    /// <summary>A snapshot needs room for the data, and the log may grow by as much meanwhile.</summary>
    private const int CopiesOfRoom = 2;

    /// <summary>Room for the log of a node that has little data.</summary>
    private const long LeastFreeBytes = 256 << 20;

    /// <summary>The next backup starts after one interval, and takes time.</summary>
    private const int OverdueIntervals = 2;

    /// <summary>As <c>kv certs show</c>.</summary>
    private static readonly TimeSpan RenewalTime = TimeSpan.FromDays(30);

    public static IEnumerable<Concern> All(NodeStatus status)
    {
        var upkeep = status.Upkeep;
        var group = status.Shards is { HasSeveralGroups: true } shards ? $"group {shards.Group}" : "the cluster";
        if (upkeep.Voters is { } voters && OfVoters(voters, group) is { } concern)
            yield return concern;
        if (upkeep.Voters is { LacksOwn: true } others)
            yield return new("voters", $"{status.Name} runs, but its vote was taken",
                $"run kv voters add {status.Name}, or set kv.consistency.votes = off on it if it should not vote")
            {
                IsAdvice = others.Count >= TolerantVoters,
            };
        if ((upkeep.ClockFault ?? upkeep.ClockContradiction) is { } fault)
            yield return new("clock", $"the node does not trust its time: {fault}", "synchronize the clocks with NTP");
        if (OfSpace(status) is { } space)
            yield return space;
        if (upkeep.DamageQuestion is { } question)
            yield return new("data", question, DamagedFiles.Remedy(upkeep.Gateway));
        foreach (var path in upkeep.DamagedFolders)
            yield return new("disk",
                "the data folder was damaged; its kept files may have the only copy of some writes",
                $"check the disk; once the node serves, move {path} to other storage (docs/operations/durability.md)");
        foreach (var (section, isIssuer, end, left) in upkeep.Certificates.Where(static c => c.Left <= RenewalTime))
            yield return new("certificate",
                $"{(isIssuer ? "an issuer of " : "")}the certificate of {section} "
                    + $"{(left > TimeSpan.Zero ? "expires" : "expired")} on {end:yyyy-MM-dd}",
                "renew it and replace its file; only the transport dotnetty needs a restart");
        if (upkeep.HasOpenPeerPort)
            yield return OpenPeerPort.Concern;
        if (upkeep.Backup is { } backup && BackupProblem(backup) is { } problem)
            yield return new("backup", problem,
                "check the node's log and the backup folder; meanwhile, run kv backup DIR");
        if (status.Log.HistorySpan.Concern is { } history)
            yield return history;
        foreach (var archive in status.Archive.Concerns())
            yield return archive;
        foreach (var rdb in upkeep.OfRdb)
            yield return rdb;
    }

    private static Concern? OfSpace(NodeStatus status)
    {
        var upkeep = status.Upkeep;
        // That has a concern of its own.
        if (upkeep.Capacity is { Kind: BoundKind.Disk, IsNear: true })
            return null;
        var neededBytes = Math.Max(LeastFreeBytes, CopiesOfRoom * (status.Data.Bytes + status.Data.Cold.Bytes));
        return upkeep.FreeDiskBytes is not { } free || free >= neededBytes ? null : new("disk",
            $"the data folder's disk has {free >> 20} MB free; a snapshot and the log may need {neededBytes >> 20} MB",
            "free some space or enlarge the disk, because a full one stops writes");
    }

    private static string? BackupProblem(BackupAge backup)
    {
        var overdueSeconds = OverdueIntervals * backup.IntervalSeconds;
        return backup.Error.Length > 0 ? $"the last scheduled backup failed: {backup.Error}"
            : backup.AgeSeconds > overdueSeconds ? $"the last backup is overdue: {backup.AgeSeconds / 60} minutes old"
            : backup.AgeSeconds < 0 && backup.UptimeSeconds > overdueSeconds ? "no scheduled backup has been taken"
            : null;
    }

    private static Concern? OfVoters(VoterFigures voters, string group)
    {
        const string Add = "start another node, or give one a vote with kv voters add NODE";
        var (count, live, configured) = voters;
        var size = Math.Max(count + voters.Reserved, voters.Stored);
        var has = $"{group} has {count} {(count == 1 ? "voter" : "voters")}";
        if (!new Voters(size).IsMajority(live))
            return new("voters",
                $"{group} has no majority ({live} of {size} voters), so commands above level one fail",
                live < count + voters.Reserved
                    ? "restart the voters that kv replicas lists as away, or check the network"
                    : Add);
        if (count < voters.Stored)
            return new("voters", $"{has}, but expects {voters.Stored} (kv.consistency.voters)", Add);
        if (count < TolerantVoters)
            return new("voters", $"{has}, and needs {TolerantVoters} to keep a majority when one fails", Add)
            {
                IsAdvice = true,
            };
        return configured >= TolerantVoters ? null : new("voters",
            $"{has}, but kv.consistency.voters is {configured}, so isolated new nodes could form a majority",
            $"set it to {count} on all nodes") { IsAdvice = true };
    }
}
