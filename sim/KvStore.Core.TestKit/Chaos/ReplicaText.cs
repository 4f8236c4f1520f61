using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.TestKit.Chaos;

/// <summary>What replicas are at, for the message of a violation.</summary>
internal static class ReplicaText
{
    /// <summary>All of it, of each.</summary>
    public static string Describe(IEnumerable<Replica> replicas) => string.Join("; ", replicas.Select(Describe));

    /// <summary>The registry: name, folder, process and clock of each entry, and ! where it is forgotten.</summary>
    public static string Registry(Replica replica) =>
        string.Join(
            ',',
            replica.Status.Registry.Entries.Select(static e =>
                $"{e.Name}/{e.ReplicaId:x}/{e.Incarnation:x}@{e.Clock >> 16}{(e.Forgotten ? "!" : "")}"));

    /// <summary>The origins that are gone and not closed.</summary>
    public static string Open(Replica replica) =>
        string.Join(',', replica.Status.OpenOrigins.Select(static o => $"{o:x}"));

    private static string Describe(Replica r) =>
        string.Join(
            ' ',
            $"{r.Incarnation:x}",
            r.Ready ? "serves" : "loads",
            r.Status.IsComplete ? "complete" : "incomplete",
            $"entries {r.Data.EntryCount} tombstones {r.Data.Tombstones} "
                + $"rebuilds {r.Status.Counters.Rebuilds} {r.Administration.RebuildReason}",
            $"session {r.Status.CurrentSyncSession} gaps {r.Status.OriginsWithGaps} open {Open(r)} "
                + $"W {r.Status.CollectedClock >> 16}",
            $"vector {Describe(r.Status.Vector())} synced {Describe(r.Status.Synced)} G {Describe(r.Status.Collected)}",
            $"registry {Registry(r)}",
            $"peers {string.Join(',', r.Status.Peers.Select(static p => $"{p.Replica:x} {p.Ready}/{p.Reachable}"))}");

    private static string Describe(VersionVector vector) =>
        string.Join(
            ',',
            vector.Where(static e => e.Value.Number > 0)
                .Select(static e => $"{e.Key:x}:{e.Value.Number}@{(e.Value.IsClosed ? "closed" : e.Value.Clock >> 16)}"));
}
