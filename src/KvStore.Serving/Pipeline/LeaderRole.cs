using KvStore.Core.Replication;
using KvStore.Core.Replication.Leader;

namespace KvStore.Serving.Pipeline;

/// <summary>On the request path a claim is always a share of a credit, so the leader's role has another name.</summary>
internal static class LeaderRole
{
    extension(Leadership leadership)
    {
        /// <summary>True if this node is the leader, even if it is still catching up and runs no command yet.</summary>
        public bool HasRole => leadership.IsClaiming;
    }

    extension(Replica replica)
    {
        /// <summary>True if commands may run at level one when their leader does not answer.</summary>
        public bool MayFallBack => !replica.Leadership.UsesTerms || replica.ServesWithoutMajority;

        /// <summary>True if that includes the commands which need the leader.</summary>
        public bool ServesWithoutMajority =>
            replica.Administration.Settings.ServesWithoutMajority && replica.Leadership.UsesTerms;
    }
}
