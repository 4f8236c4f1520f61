using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>Says why a request has waited too long for its round.</summary>
internal static class RoundErrors
{
    public static string Of(Replica replica, ConsistencyLevel level, bool mayHaveRun)
    {
        var sequencer = replica.Quorum.Sequencer;
        var disks = string.Concat(replica.Disks.Problems.Select(static d => $"; {d.Report.Describe(d.Node)}"));
        if (sequencer.DescribeDelay(level) is { } delay)
            return Errors.Delayed($"the leader {replica.Administration.Settings.Name} {delay}{disks}", mayHaveRun);
        var voters = sequencer.DescribeVoters(level) + disks;
        return mayHaveRun ? Errors.Unacknowledged(voters) : Errors.NoQuorum(voters);
    }

    /// <summary>The error where no leader has taken it. Without a majority, this node names the voters.</summary>
    public static string OfNoLeader(Replica replica, string group) =>
        group == replica.Groups.Name && replica.Quorum.MissingMajority is not null
            ? Errors.NoQuorum(replica.Quorum.Sequencer.DescribeVoters(ConsistencyLevel.Quorum))
            : Errors.NoRound;
}
