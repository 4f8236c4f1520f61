using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Backup;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// Describes the node to a backup. It is a form of KVDATA EXPORT so that it needs no other permission.
/// <code>
/// EXPORT 0 SOURCE = map: node, uptime-ms, majority-silent-ms (-1 without a majority), pins (PinFormat, or ""),
///                   indexes (array of StoredCommands), backup-format (as in IMPORT CHECK), memory, memory-limit,
///                   cold-bytes, values-in-memory
/// </code>
/// </summary>
internal static class KvSourceCommand
{
    public static void Describe(ref CommandContext context)
    {
        var (replica, reply) = (context.Replica, context.Reply);
        var pins = new ByteWriter();
        // A pin without a group is being removed.
        var kept = new PinTable(replica.Groups.Map.Pins.All.Where(static pin => pin.Group.Length > 0));
        if (!kept.IsEmpty)
            pins.Pins(kept);
        reply.Map(10);
        reply.Field("node", replica.Status.NameOf(replica.Incarnation));
        reply.Field("uptime-ms", replica.ElapsedMs);
        reply.Field("majority-silent-ms", MajoritySilentMs(replica) ?? -1);
        reply.Bulk("pins");
        reply.Bulk(pins.Bytes);
        var indexes = replica.Definitions.Current.Indexes.ToList();
        reply.Bulk("indexes");
        reply.Array(indexes.Count);
        foreach (var (_, commands) in indexes)
            reply.Bulk(Encoding.Latin1.GetBytes(commands));
        reply.Field("backup-format", BackupFormat.Version);
        reply.Field("memory", replica.Data.MemoryBytes);
        reply.Field("memory-limit", replica.Status.EffectiveLimitBytes);
        reply.Field("cold-bytes", replica.Cold.Bytes);
        reply.Field("values-in-memory", replica.Cold.LimitBytes);
    }

    // The shortest past span in which a majority of the voters has sent a status; 0 only if that is this node.
    private static long? MajoritySilentMs(Replica replica)
    {
        var voters = replica.Status.Replicas.Where(static view => view.Votes).ToList();
        var silences = replica.Status.Peers
            .ToDictionary(static peer => peer.Replica, static peer => Math.Max(peer.SilentMs, 1));
        // A new database has no voter yet.
        return voters.Count == 0 ? 0 : voters.Where(static voter => voter.State == ReplicaState.Live)
            .Select(voter => (long?)silences.GetValueOrDefault(voter.Incarnation))
            .Order()
            .ElementAtOrDefault(voters.Count / 2);
    }
}
