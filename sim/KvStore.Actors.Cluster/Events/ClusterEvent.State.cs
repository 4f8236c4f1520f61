using System.Collections.Immutable;

namespace KvStore.Actors.Membership;

public partial class ClusterEvent
{
    /// <summary>The whole cluster at a moment, as one node sees it.</summary>
    public sealed class CurrentClusterState : INoSerializationVerificationNeeded
    {
        /// <summary>Creates the state of a node that is in no cluster.</summary>
        public CurrentClusterState()
            : this([], [], null)
        {
        }

        internal CurrentClusterState(
            ImmutableSortedSet<Member> members, ImmutableHashSet<Member> unreachable, Address? leader)
        {
            Members = members;
            Unreachable = unreachable;
            Leader = leader;
        }

        /// <summary>Every member, by host and port.</summary>
        public ImmutableSortedSet<Member> Members { get; }

        /// <summary>Those that some member gets no heartbeats from.</summary>
        public ImmutableHashSet<Member> Unreachable { get; }

        /// <summary>The leader; null where no member can lead.</summary>
        public Address? Leader { get; }
    }
}
