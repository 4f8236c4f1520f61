using System.Globalization;
using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

/// <summary>
/// Executes commands at level linearizable as a node does, or one step after the other, so that a test can have
/// anything happen in between. They are about the key <c>k</c>, and about a field of it where one is named.
/// </summary>
internal sealed class BallotClient(ReplicaCluster cluster, byte[]? field = null)
{
    /// <summary>Longer than a command may take.</summary>
    private const int MaxTicks = 200;

    private const string Key = "k";

    /// <summary>Adds one to the key; the sum, or the error.</summary>
    public string Increment(Replica replica) => Execute(replica, writes: true, static r => Add(r));

    /// <summary>Appends to the key; what it is now, or the error.</summary>
    public string Append(Replica replica, string text) => Execute(replica, writes: true, r => AppendHere(r, text));

    /// <summary>The value of the key; "(nil)", or the error.</summary>
    public string Get(Replica replica) =>
        Execute(replica, writes: false, static r => ReplicaCluster.Get(r, Key) ?? "(nil)");

    /// <summary>Asks the voters for the key; null when its time is up. What they are sent is under way.</summary>
    public QuorumRound? Ask(Replica replica, Contention contention)
    {
        if (replica.Quorum.JoinBallot(contention) is not { } round)
            return null;
        round.Add(Encoding.UTF8.GetBytes(Key));
        if (field is not null)
            round.Add(field);
        round.Raise(ConsistencyLevel.Linearizable);
        cluster.Turn(replica, static _ => { });
        return round;
    }

    /// <summary>Delivers, and lets time pass, until the voters have answered.</summary>
    public void Await(QuorumRound round, ConsistencyLevel level = ConsistencyLevel.Linearizable)
    {
        for (var ticks = 0; !round.IsOver(level); ticks++)
        {
            ticks.ShouldBeLessThan(MaxTicks);
            cluster.DeliverAll();
            if (!round.IsOver(level))
                cluster.Tick();
        }
    }

    /// <summary>Executes on what a round has brought, which must admit it; the answer, or the error.</summary>
    public string Finish(Replica replica, QuorumRound round, Func<Replica, string> command)
    {
        var answer = "";
        QuorumRound? hold = null;
        cluster.Turn(replica, r =>
        {
            r.Quorum.Admit(round, 1, round.Count - 1).ShouldBeTrue();
            answer = command(r);
            hold = r.Quorum.JoinBallotHold(round, 1, round.Count - 1);
        });
        if (hold is null)
            return answer;
        Await(hold, ConsistencyLevel.Quorum);
        return hold.Failure ?? answer;
    }

    /// <summary>
    /// A majority promises the key to a replica that is cut off then, and whose clock stands: it can write at any time.
    /// </summary>
    public QuorumRound Promised(Replica late)
    {
        var round = Ask(late, new Contention { AsksForPromise = true })!;
        Await(round);
        for (var tries = 0; !late.Quorum.Admit(round, 1, round.Count - 1); tries++)
        {
            tries.ShouldBeLessThan(20);
            cluster.Tick();
            round = Ask(late, new Contention { AsksForPromise = true })!;
            Await(round);
        }
        cluster.AheadMs[late] = -60_000;
        cluster.Loses = (from, to, _) => from == late.Incarnation || to == late.Incarnation;
        return round;
    }

    /// <summary>As <see cref="Append(Replica, string)"/>, on this replica alone.</summary>
    public static string AppendHere(Replica replica, string text)
    {
        var value = ReplicaCluster.Get(replica, Key) + text;
        ReplicaCluster.Set(replica, Key, value);
        return value;
    }

    private static string Add(Replica replica)
    {
        var sum = int.Parse(ReplicaCluster.Get(replica, Key) ?? "0", CultureInfo.InvariantCulture) + 1;
        var text = sum.ToString(CultureInfo.InvariantCulture);
        ReplicaCluster.Set(replica, Key, text);
        return text;
    }

    /// <summary>Executes any command; its answer, or the error.</summary>
    public string Execute(Replica replica, bool writes, Func<Replica, string> command)
    {
        var contention = new Contention { AsksForPromise = writes };
        while (true)
        {
            if (Ask(replica, contention) is not { } round)
                return "NOQUORUM";
            Await(round);
            if (replica.Quorum.Admit(round, 1, round.Count - 1))
                return Finish(replica, round, command);
            cluster.Turn(replica, r => r.Quorum.GiveUp(round, contention));
        }
    }
}
