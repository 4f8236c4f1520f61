using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

/// <summary>Executes commands above level one as a node does: ask, execute, have it held, answer.</summary>
internal sealed class QuorumClient(ReplicaCluster cluster, ConsistencyLevel level = ConsistencyLevel.Quorum)
{
    /// <summary>Longer than both rounds may take.</summary>
    private const int MaxTicks = 200;

    /// <summary>Sets a key; "OK", or the error.</summary>
    public string Set(Replica replica, string key, string value) =>
        Execute(replica, key, hasWritten: true, () =>
        {
            ReplicaCluster.Set(replica, key, value);
            return "OK";
        });

    /// <summary>The value of a key; "(nil)", or the error.</summary>
    public string Get(Replica replica, string key) =>
        Execute(replica, key, hasWritten: false, () => ReplicaCluster.Get(replica, key) ?? "(nil)");

    /// <summary>Deletes a key: whether it was there, or the error.</summary>
    public string Delete(Replica replica, string key) =>
        Execute(
            replica, key, hasWritten: true, () => replica.Data.Delete(Encoding.UTF8.GetBytes(key)) ? "1" : "0");

    /// <summary>Asks the voters for what they hold.</summary>
    public QuorumRound Ask(Replica replica, string key, params byte[][] fields)
    {
        var round = replica.Quorum.JoinRead();
        round.Add(Encoding.UTF8.GetBytes(key));
        foreach (var field in fields)
            round.Add(field);
        round.Raise(level);
        cluster.Turn(replica, static _ => { });
        return round;
    }

    /// <summary>Waits for the voters.</summary>
    public void Await(QuorumRound round)
    {
        for (var ticks = 0; !round.IsOver(level); ticks++)
        {
            ticks.ShouldBeLessThan(MaxTicks);
            cluster.DeliverAll();
            if (!round.IsOver(level))
                cluster.Tick();
        }
    }

    private string Execute(Replica replica, string key, bool hasWritten, Func<string> command)
    {
        var read = Ask(replica, key);
        Await(read);
        if (read.Failure is not null)
            return read.Failure;
        var answer = "";
        QuorumRound? hold = null;
        cluster.Turn(replica, r =>
        {
            answer = command();
            hold = r.Quorum.JoinHold(read, 1, 1, level, hasWritten);
        });
        if (hold is null)
            return answer;
        Await(hold);
        return hold.Failure ?? answer;
    }
}
