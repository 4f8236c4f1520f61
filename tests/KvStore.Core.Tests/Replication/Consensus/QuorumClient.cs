using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>Runs commands above level leader as a node does: each in a round of the leader that it follows.</summary>
internal sealed class QuorumClient(ReplicaCluster cluster, ConsistencyLevel level = ConsistencyLevel.Quorum)
{
    /// <summary>Sets a key; "OK", or the error.</summary>
    public string Set(Replica replica, string key, string value) => Execute(replica, r =>
    {
        ReplicaCluster.Set(r, key, value);
        return "OK";
    });

    /// <summary>The value of a key; "(nil)", or the error.</summary>
    public string Get(Replica replica, string key) => Execute(replica, r => ReplicaCluster.Get(r, key) ?? "(nil)");

    /// <summary>Appends to a key; its new value, or the error.</summary>
    public string Append(Replica replica, string key, string text) => Execute(replica, r =>
    {
        var value = ReplicaCluster.Get(r, key) + text;
        ReplicaCluster.Set(r, key, value);
        return value;
    });

    /// <summary>Deletes a key; whether it existed, or the error.</summary>
    public string Delete(Replica replica, string key) =>
        Execute(replica, r => r.Writes.Delete(Encoding.UTF8.GetBytes(key)) ? "1" : "0");

    /// <summary>Runs any command; its reply, or the error.</summary>
    public string Execute(Replica replica, Func<Replica, string> command)
    {
        var dueMs = cluster.NowMs + replica.Administration.Settings.QuorumTimeoutMs;
        while (WaitFor(() => IsPrepared(LeaderOf(replica)), dueMs))
        {
            var (leader, reply) = (LeaderOf(replica), "");
            var round = Propose(leader, r => reply = command(r));
            WaitFor(() => round.State != RoundState.Open, dueMs);
            if (round.State == RoundState.Committed)
                return reply;
            // Without receipts, only a read can be repeated.
            if (round.Entry is not null)
                return $"TIMEOUT {leader.Quorum.Sequencer.DescribeVoters(level)}";
        }

        return $"NOQUORUM {LeaderOf(replica).Quorum.Sequencer.DescribeVoters(level)}";
    }

    /// <summary>Begins a round on a leader that has a term. Its messages are in flight afterwards.</summary>
    public Round Propose(Replica leader, Action<Replica> command)
    {
        Round round = null!;
        cluster.Turn(leader, r =>
        {
            var sequencer = r.Quorum.Sequencer;
            sequencer.TryPrepare().ShouldBeTrue();
            sequencer.BeginDraft(mayWrite: true);
            command(r);
            sequencer.ConfirmExpiries();
            var receipts = sequencer.HasWritten ? ReadOnlyMemory<byte>.Empty : default(ReadOnlyMemory<byte>?);
            round = sequencer.Propose(receipts, static _ => { });
        });
        return round;
    }

    /// <summary>Whether a leader may begin a round. If it has no term, it asks for one.</summary>
    public bool IsPrepared(Replica leader)
    {
        var isPrepared = false;
        cluster.Turn(leader, r => isPrepared = r.Quorum.Sequencer.TryPrepare());
        return isPrepared && leader.Quorum.Sequencer.HearsVoters(level);
    }

    private Replica LeaderOf(Replica replica) =>
        cluster.Replicas.FirstOrDefault(r => r.Incarnation == replica.Leadership.Followed) ?? replica;

    private bool WaitFor(Func<bool> condition, long dueMs)
    {
        while (!condition())
        {
            if (cluster.UnderWay.Count > 0)
                cluster.DeliverAll();
            else if (cluster.NowMs < dueMs)
                cluster.Tick();
            else
                return false;
        }

        return true;
    }
}
