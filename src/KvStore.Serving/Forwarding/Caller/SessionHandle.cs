using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Slots;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>The node of a group that a request is for. A connection has at most one session for each.</summary>
internal enum Target : byte
{
    /// <summary>Any replica. In this node's own group, that is this node.</summary>
    Replica,

    /// <summary>The leader.</summary>
    Leader,

    /// <summary>The leader, which runs the request in a round of consensus. It may be this node.</summary>
    Round,

    /// <summary>The node that made the cursor of a scan, which another connection may have begun.</summary>
    Cursor,

    /// <summary>One node that a command asks about itself. Its session ends with that command.</summary>
    Named,
}

/// <summary>A connection's session on another node, as the caller sees it, with its one request.</summary>
/// <param name="client">The connection.</param>
/// <param name="target">Why the session is on that node.</param>
internal sealed partial class SessionHandle(ClientRoutes client, Target target)
{
    public ClientRoutes Client => client;

    /// <summary>The link to the node. A repeated request moves to another.</summary>
    public OutgoingLink Link { get; set; } = null!;

    /// <summary>The session's number on the link.</summary>
    public long Id { get; set; }

    public Target Target => target;

    /// <summary>True once the session has ended, so that the next request needs another.</summary>
    public bool IsClosed { get; set; }

    /// <summary>The user's rules as the session was sent them last.</summary>
    public byte[]? SentRules { get; set; }

    /// <summary>The version of the connection's tracking options that the session was sent last.</summary>
    public long TrackingVersion { get; set; }

    /// <summary>How many changes of those options the session has yet to confirm.</summary>
    public int UnconfirmedOptions { get; set; }

    /// <summary>True if BCAST was on before the session began to track, until the connection has been told.</summary>
    public bool HasMissedChanges { get; set; }

    /// <summary>The commands of the batch that it runs, or the keys of its part of a command.</summary>
    public List<int> Items { get; } = [];

    /// <summary>True if one of those is a script. Set only for a connection with CLIENT TRACKING.</summary>
    public bool HasScript { get; set; }

    /// <summary>True if the callee may track keys for the connection, which would end with the session.</summary>
    public bool TracksKeys { get; set; }

    /// <summary>The changes whose invalidations wait for the end of its request; null if none do.</summary>
    public HeldChanges? Held { get; set; }

    /// <summary>True if the callee tracks the reads of the request, and this node does not.</summary>
    public bool IsTrackedThere => !Link.IsPeer || (HasScript && client.Session.Tracking is { TracksReads: true });

    /// <summary>True if it has no command of the client, and fetches the leader's position.</summary>
    public bool IsBarrier { get; set; }

    /// <summary>True if its request begins with WATCH or EXEC.</summary>
    public bool UsesWatch { get; set; }

    /// <summary>True if the callee keeps the replies to its request, for a client that may resume.</summary>
    public bool IsNumbered { get; set; }

    /// <summary>True if it has only bound a resumable session, so WAIT and SESSION skip its group.</summary>
    public bool IsUnused { get; set; }

    /// <summary>The ticks that its request has been in flight.</summary>
    public int Ticks { get; set; }

    /// <summary>The keys of its part of a command.</summary>
    public KeyRegion Region { get; set; }

    /// <summary>How many of its commands, from the first to the last write, must not be sent twice.</summary>
    public int Unrepeatable { get; set; }

    /// <summary>The share of a link's credit that its request takes, until it ends.</summary>
    public (Credit? Credit, long Bytes) Charge { get; set; }

    /// <summary>The timestamp at which its request was sent.</summary>
    public long SentAt { get; set; }

    /// <summary>The level of a request for a round.</summary>
    public ConsistencyLevel Level { get; set; }

    /// <summary>The bytes of a request that has a receipt and must not run twice, until it is answered.</summary>
    public byte[]? Request { get; set; }

    /// <summary>
    /// A number up to which that request has not run: of the commits for a round, and otherwise of the leader. Null
    /// until the link has said one.
    /// </summary>
    public long? Since { get; set; }

    /// <summary>While a request at level leader is in doubt: the node that may have run it.</summary>
    public IncarnationId FormerLeader { get; set; }

    /// <summary>True if that node had it in its queues.</summary>
    public bool WasBlocked { get; set; }

    /// <summary>How often that request has been in doubt, since a leader last said that it is blocked.</summary>
    public int Repeats { get; set; }

    /// <summary>Counts the requests and repeats that a link has finished for it.</summary>
    public long Attempt { get; set; }

    /// <summary>When the first of those times was, in the replica's running time.</summary>
    public long DoubtSinceMs { get; set; }

    /// <summary>Orders the blocked commands of a link; 0 unless the callee has this one in its queues.</summary>
    public long BlockedAs { get; set; }

    /// <summary>True once its request has been withdrawn.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>How the request ended; null while it is in flight.</summary>
    public RunOutcome? Outcome { get; set; } = RunOutcome.Ran;

    /// <summary>The epoch of the callee's map when it replied.</summary>
    public long Epoch { get; set; }

    /// <summary>The replies, one for each command that ran.</summary>
    public List<ReadOnlyMemory<byte>> Replies { get; } = [];

    /// <summary>The calls of the request's scripts, by the place of their reply; null without monitors.</summary>
    public ILookup<int, TracedCall>? Calls { get; set; }

    /// <summary>True if its requests are for the leader, in a round or not.</summary>
    public bool IsForLeader => Target is Target.Leader or Target.Round;

    /// <summary>True if a request that is sent now has the fields for a receipt.</summary>
    public bool NeedsReceipt => Target == Target.Round || (Target == Target.Leader && Link.HasLeaderReceipts);

    /// <summary>True while its request has not ended.</summary>
    public bool IsInFlight => Outcome is null;

    /// <summary>True if its requests run in this node's own rounds.</summary>
    public bool IsInOwnRound => Target == Target.Round && Link.Link.IsLocal;

    /// <summary>True if its request has ended, and the commands without a reply may have run.</summary>
    public bool MayHaveRun => Outcome is RunOutcome.Lost or RunOutcome.Failed;

    /// <summary>The commands that have their own reply. A failed request's last one is for all the rest.</summary>
    public int Answered => Outcome == RunOutcome.Failed ? Replies.Count - 1 : Replies.Count;
}
