using KvStore.Core.Replication.Messages;

namespace KvStore.Core.TestKit;

/// <summary>Lets a test hold a change of voters open.</summary>
public static class VoterChanges
{
    /// <summary>Whether a message tells a voter what another one has.</summary>
    public static bool Need(PeerMessage message) => message is DigestReply or Promise { Term.Clock: 0 };
}
