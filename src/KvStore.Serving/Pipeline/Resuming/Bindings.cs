using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Context;
using KvStore.Core.Versioning;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Resuming;

/// <summary>The bindings of this leader's term: at most one for each session and each connection.</summary>
internal sealed class Bindings(Replica replica)
{
    /// <summary>An idle session gets a receipt this often, so that the replicas keep it.</summary>
    private const long AnnounceIntervalMs = KeptReplies.LifetimeMs / 4;

    private readonly Dictionary<UInt128, Binding> _all = [];
    private (IncarnationId Leader, VersionStamp? Term) _term;
    private long _announceAtMs;

    /// <summary>A session's binding; null unless it has this ticket.</summary>
    public Binding? Find(UInt128 id, ulong ticket) =>
        _all.GetValueOrDefault(id) is { } binding && binding.Ticket == ticket ? binding : null;

    /// <summary>Why a connection's writes would leave no receipts for later leaders; null if they do.</summary>
    public string? Obstacle(ClientSession session)
    {
        if (!replica.Leadership.UsesTerms)
            return "not all nodes are upgraded";
        if (replica.MayFallBack || replica.CopyWait.Mode == CopyMode.Off)
            return "writes are acknowledged without a majority";
        var levels = session.PreferredLevels;
        return HasReceipts(levels.Write) && HasReceipts(levels.OfConditionals) && levels.Read != ConsistencyLevel.All
            ? null
            : "the connection writes at level one, or uses level all";

        static bool HasReceipts(ConsistencyLevel level) => level is not (ConsistencyLevel.One or ConsistencyLevel.All);
    }

    /// <summary>Whether a command of a numbered connection may write on this node now.</summary>
    public bool MayWrite(ClientSession session)
    {
        FollowTerm();
        return session.Numbering!.Binding is { IsOver: false } && replica.Leadership.IsLeading
            && Obstacle(session) is null;
    }

    /// <summary>Gives a session to a connection, whose earlier one ends.</summary>
    public Binding Bind(
        UInt128 id, long acknowledged, SessionMembers members, KeptSession? kept, ClientSession session)
    {
        FollowTerm();
        End(session.Binding);
        Revoke(id);
        var binding = session.Binding = _all[id] = new(id, members.ToBytes(), kept, replica.Writes.Receipts);
        binding.Acknowledge(acknowledged);
        binding.Ticket = binding.Announce();
        return binding;
    }

    /// <summary>Keeps a session's earlier connection from writing.</summary>
    public void Revoke(UInt128 id) => End(_all.GetValueOrDefault(id));

    public void End(Binding? binding)
    {
        if (binding is not { IsOver: false })
            return;
        binding.IsOver = true;
        _all.Remove(binding.Session);
    }

    /// <summary>Announces the idle sessions when that is due.</summary>
    public void Tick()
    {
        FollowTerm();
        var isDue = _all.Count > 0 && replica.ElapsedMs >= _announceAtMs;
        if (!isDue || !replica.Leadership.IsLeading || !replica.Writes.MayStampOrExtend())
            return;
        foreach (var binding in _all.Values)
        {
            if (!binding.HasReceipt)
                binding.Announce();
            binding.HasReceipt = false;
        }
        _announceAtMs = replica.ElapsedMs + AnnounceIntervalMs;
    }

    // Another leader may have bound the sessions in between.
    private void FollowTerm()
    {
        var term = (replica.Incarnation, replica.Status.Term?.Term);
        if (term == _term)
            return;
        _term = term;
        foreach (var binding in _all.Values)
            binding.IsOver = true;
        _all.Clear();
    }
}
