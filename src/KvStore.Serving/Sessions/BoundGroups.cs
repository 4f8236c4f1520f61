namespace KvStore.Serving.Sessions;

/// <summary>Which leader's journal has a command's reply, as far as its client's node knows.</summary>
internal enum ReplyPlace : byte
{
    /// <summary>None has it, and it may concern any group.</summary>
    None,

    /// <summary>It has run on this node's keys, so it belongs in that of this group.</summary>
    OwnGroup,

    /// <summary>The leader that has run it has it.</summary>
    Leader,
}

/// <summary>
/// A connection's bindings, as its own node sees them. A read that runs again must not see a later write of its
/// session, so a leader gets the earlier replies that its writes could change along with each request.
/// </summary>
/// <param name="own">This node's group.</param>
/// <param name="epoch">Of the slot map.</param>
internal sealed class BoundGroups(string own, long epoch)
{
    private readonly Dictionary<string, (ulong Ticket, ReplyJournal Unsent)> _groups = new(StringComparer.Ordinal);

    // The replies that one group has. Another needs them only if their keys move there.
    private readonly ReplyJournal _placed = new();
    private long _epoch = epoch;

    /// <summary>Its binding on this node, whose journal gets this group's replies directly; null for none.</summary>
    public Binding? Local { get; private set; }

    /// <summary>True if a group had no leader when it was bound, so that another connection would not help.</summary>
    public bool LacksGroup { get; init; }

    /// <summary>Whether a new session would spare its client an unknown outcome later.</summary>
    public required Func<bool> IsStale { get; init; }

    /// <summary>False if a reply that its leader has needs no copy here.</summary>
    public bool AreSeveral => _groups.Count > 1;

    public void Add(string group, ulong ticket, Binding? local)
    {
        _groups[group] = (ticket, local?.Journal ?? new());
        Local ??= local;
    }

    /// <summary>Names its binding at a group's leader; 0 if it has none.</summary>
    public ulong TicketOf(string group) => _groups.GetValueOrDefault(group).Ticket;

    /// <summary>The entries that a group's leader may lack; null if it is this node, or has no binding.</summary>
    public ReplyJournal? UnsentTo(string group) =>
        Local is not null && group == own ? null : _groups.GetValueOrDefault(group).Unsent;

    public void Keep(ReplyPlace place, long number, KeptAs kind, ReadOnlySpan<byte> bytes)
    {
        if (place == ReplyPlace.None)
        {
            foreach (var (_, unsent) in _groups.Values)
                unsent.Add(number, kind, bytes);
            return;
        }
        if (place == ReplyPlace.OwnGroup)
            (Local?.Journal ?? UnsentTo(own))?.Add(number, kind, bytes);
        if (AreSeveral)
            _placed.Add(number, kind, bytes);
    }

    public void Acknowledge(long number)
    {
        _placed.DropBefore(number);
        foreach (var (_, unsent) in _groups.Values)
        {
            if (unsent != Local?.Journal)
                unsent.DropBefore(number);
        }
    }

    /// <summary>Call it before a command is routed.</summary>
    public void FollowMap(long current)
    {
        if (current == _epoch)
            return;
        _epoch = current;
        foreach (var (_, unsent) in _groups.Values)
            unsent.Add(_placed.Entries);
        _placed.DropBefore(_placed.End);
    }
}
