using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Operations;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>The section <c>replication</c> of INFO, all of it.</summary>
internal static class ReplicationSection
{
    public const string Title = "Replication";

    public static void Write(ref readonly CommandContext context, InfoText info)
    {
        var status = context.Replica.Status;
        var master = context.MasterForClient;
        var replicas = master is null ? context.Replicas.Observe() : [];
        WriteRole(master, info);
        info.Field("connected_slaves", replicas.Count);
        if (context.ReplicaMinimum is { IsOn: true } minimum)
            info.Field("min_slaves_good_slaves", minimum.GoodReplicas);
        WriteReplicas(replicas, context.Session.PortShift, info);
        info.Field("master_failover_state", "no-failover");
        info.Field("master_replid", context.Server.RunId);
        info.Field("master_repl_offset", status.LastNumber);
        WriteLeader(context.Replica, info);
        info.Field("wait_for_copy", $"{context.Replica.CopyWait.State}".ToLowerInvariant());
        info.Field("wait_for_copy_timeouts", context.Replica.CopyWait.Timeouts);
        WriteMutations(status.Counters, info);
        info.Field("write_window_bytes", context.Replica.Window.Credit.LimitBytes);
        info.Field("write_window_waits", context.Replica.Window.Credit.Waits);
        info.Field("write_window_awaits", string.Join(',', context.Replica.Window.Credit.Awaited));
        WriteIntegrity(status, info);
        WriteCollection(context.Replica, info);
        WriteGaps(status, context.Server.LoadingMs, info);
        WriteSessions(context.Replica, info);
        WriteConsensus(context.Replica, info);
        info.Field("last_mutation", status.LastNumber);
        WritePeers(status, info);
    }

    private static void WriteRole(TopologyNode? master, InfoText info)
    {
        info.Field("role", master is null ? "master" : "slave");
        if (master is null)
            return;
        info.Field("master_host", master.Host);
        info.Field("master_port", master.Port);
        info.Field("master_link_status", master.IsOnline ? "up" : "down");
    }

    private static void WriteReplicas(IReadOnlyList<ListedReplica> replicas, int portShift, InfoText info)
    {
        foreach (var (index, peer) in replicas.Index())
        {
            info.Field(
                $"slave{index}",
                $"ip={peer.Host},port={peer.Port + portShift},state=online,offset={peer.Offset},"
                + $"lag={peer.SilentMs / 1000}");
        }
    }

    private static void WriteLeader(Replica replica, InfoText info)
    {
        var (leadership, counters) = (replica.Leadership, replica.Status.Counters);
        info.Field("leader", leadership.LeaderName ?? "");
        info.Field("is_leader", leadership.IsLeading ? 1 : 0);
        info.Field("forwards_sent", leadership.Forwards.Sent);
        info.Field("forwards_failed", leadership.Forwards.Failed);
        info.Field("forwards_pending", leadership.Forwards.Pending);
        info.Field("forwards_run", leadership.Forwards.Run);
        info.Field("follower_reads", leadership.Forwards.LocalReads);
        info.Field("leader_fallbacks", leadership.Forwards.Fallbacks);
    }

    private static void WriteMutations(ReplicaCounters counters, InfoText info)
    {
        info.Field("mutations_published", counters.Published);
        info.Field("mutation_messages_published", counters.MessagesPublished);
        info.Field("mutations_received", counters.Received);
        info.Field("mutations_applied", counters.Applied);
        info.Field("acknowledgements_sent", counters.Acknowledgements);
    }

    private static void WriteIntegrity(Status status, InfoText info)
    {
        var counters = status.Counters;
        info.Field("digest_mismatches", counters.DigestMismatches);
        info.Field("suspect_slots", status.SuspectSlots.Count);
        info.Field("suspect_slots_repaired", counters.SuspectSlotsRepaired);
        info.Field("rotten_entries", counters.RottenEntries);
        info.Field("conflicts", counters.Conflicts);
        info.Field("possible_conflicts", counters.PossibleConflicts);
    }

    private static void WriteCollection(Replica replica, InfoText info)
    {
        var status = replica.Status;
        var counters = status.Counters;
        var awaited = status.AwaitedForCollection.Select(static r => $"{r.Name}={r.AwayMs / 1000}");
        info.Field("tombstones", replica.Data.Tombstones);
        info.Field("tombstones_collected", counters.Collected);
        info.Field("entries_refused_as_collected", counters.Refused);
        info.Field("origins_awaited_for_collection", status.OpenOrigins.Count);
        info.Field("replicas_awaited_for_collection", string.Join(',', awaited));
        info.Field("replicas_forgotten_by_vote", counters.ForgottenByVote);
        info.Field("discards", counters.Rebuilds);
        info.Field("mutations_lost_in_discards", counters.Lost);
        info.Field("writes_refused_because", status.Refusal ?? "");
    }

    private static void WriteGaps(Status status, long loadingMs, InfoText info)
    {
        var counters = status.Counters;
        info.Field("mutations_superseded", counters.Superseded);
        info.Field("mutations_dropped", counters.Dropped);
        info.Field("diverged", counters.Diverged);
        info.Field("refills_requested", counters.BackfillsRequested);
        info.Field("refills_sent", counters.BackfillsSent);
        info.Field("origins_with_gaps", status.OriginsWithGaps);
        info.Field("loading_ms", loadingMs);
    }

    private static void WriteSessions(Replica replica, InfoText info)
    {
        var status = replica.Status;
        var counters = status.Counters;
        info.Field("sessions_started", counters.SyncSessionsStarted);
        info.Field("sessions_completed", counters.SyncSessionsCompleted);
        info.Field("sessions_failed", counters.SyncSessionsFailed);
        info.Field("slots_differing", counters.SlotsDiffering);
        info.Field("slots_skipped_as_suspect", counters.SlotsSkipped);
        info.Field("suspect_slots_shared", counters.SuspectSlotsShared);
        info.Field("entries_repaired", counters.RepairedEntries);
        info.Field("entries_sent", counters.EntriesSent);
        info.Field("session", status.CurrentSyncSession is { } s
            ? $"member={s.Member},reason={s.Reason},percent={s.Percent},slots={s.Slots},entries={s.Entries}"
            : "none");
        info.Field("transfers_completed", counters.TransfersCompleted);
        info.Field("listed_entries", counters.ListedEntries);
        info.Field("transferred_entries", counters.TransferredEntries);
        info.Field("entries_with_tombstones", replica.Data.EntryCount);
    }

    private static void WriteConsensus(Replica replica, InfoText info)
    {
        var (counters, sequencer) = (replica.Status.Counters, replica.Quorum.Sequencer);
        info.Field("consensus_committed", sequencer.Committed);
        info.Field("consensus_rounds", counters.Rounds);
        info.Field("consensus_terms", counters.Terms);
        info.Field("linearizable_ballots_refused", counters.Outbid);
        info.Field("promises_open", sequencer.HasTail ? 1 : 0);
    }

    private static void WritePeers(Status status, InfoText info)
    {
        var states = status.SyncStates.Select(static node => $"{node.Key}={node.Value.ToString().ToLowerInvariant()}");
        info.Field("replica_states", string.Join(',', states));
        var index = 0;
        foreach (var peer in status.Peers)
        {
            var state = peer.Ready ? "ready" : "loading";
            var reachable = peer.Reachable ? "yes" : "no";
            var lag = status.LastNumber - peer.Acknowledged;
            info.Field(
                $"peer{index++}",
                $"name={peer.Name},state={state},reachable={reachable},acknowledged={peer.Acknowledged},lag={lag}"
                + $",silent_ms={peer.SilentMs}");
        }
    }
}
