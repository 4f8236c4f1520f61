using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Watching;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Watching;

/// <summary>
/// One call of KVWATCH: its arguments, its time, and its reply so far. Only a node may send PART.
/// <code>
/// request = prefix cursor [ "BLOCK" milliseconds | "PART" { key } ]
/// cursor  = "0" | "$" | group "." part { "." group "." part }
/// reply   = cursor, "listing" | "following", { "changed" | "deleted", key, version, expiry }, session token, cursor
/// </code>
/// </summary>
internal sealed class WatchRequest(Replica replica, ClientSession session)
{
    public const string NoHistory =
        "NOHISTORY some changes after this cursor are not in the log; start again with cursor 0";

    private const string CutOff =
        "TRYAGAIN this node is cut off from the majority, and may miss changes; retry, or use another node";

    /// <summary>A cut-off node still blocks a call for this long, so that no client's loop spins.</summary>
    private const long CutOffMs = 2_000;

    /// <summary>A call that finds nothing in a long log returns its progress after this time.</summary>
    private const long WorkMs = 250;

    private readonly long _beganMs = replica.ElapsedMs;
    private long _blockMs;
    private Dictionary<string, WatchCursor> _given = [with(StringComparer.Ordinal)];

    public required byte[] Prefix { get; init; }

    /// <summary>Whether a group without a cursor begins with its existing keys.</summary>
    public bool Lists { get; private init; }

    /// <summary>True if another node asks for this group's page.</summary>
    public bool IsPart { get; private init; }

    /// <summary>Keys of another group's log. If there are any, the part reports only their state.</summary>
    public List<byte[]> Asked { get; } = [];

    public SortedDictionary<string, WatchCursor> Cursors { get; } = new(StringComparer.Ordinal);

    public List<WatchEvent> Events { get; } = [];

    /// <summary>True if the first cursor, or the end of the list, is worth a reply without events.</summary>
    public bool IsStarting { get; private set; }

    public bool IsUnblockedWithError { get; private set; }

    public long AgeMs => replica.ElapsedMs - _beganMs;

    public bool IsListing => Cursors.Values.Any(static cursor => cursor.Listing is not null);

    /// <summary>False once the call may not wait for changes any longer.</summary>
    public bool MayBlock =>
        !IsStarting && AgeMs < _blockMs && !session.IsGone && !session.Closing && (AgeMs < CutOffMs || !IsCutOff);

    private bool IsCutOff => replica.Watches.IsCutOff(session.Levels.Read);

    /// <summary>Returns null after an error reply.</summary>
    public static WatchRequest? Parse(ref CommandContext context)
    {
        var request = new WatchRequest(context.Replica, context.Session)
        {
            Prefix = context[1].ToArray(),
            Lists = !context.Is(2, "$"u8),
            IsPart = context.Count > 3 && context.Is(3, "PART"u8) && context.Session.Remote is not null,
        };
        if (request.IsPart)
        {
            for (var i = 4; i < context.Count; i++)
                request.Asked.Add(context[i].ToArray());
        }
        else if (context.Count == 5 && context.Is(3, "BLOCK"u8))
        {
            if (!context.TryTimeout(4, out var blockMs))
                return null;
            request._blockMs = blockMs == 0 ? long.MaxValue : blockMs;
        }
        else if (context.Count != 3)
        {
            context.Reply.Error(Errors.Syntax);
            return null;
        }
        return request.TryReadCursors(Encoding.Latin1.GetString(context[2]))
            || context.Refuse("ERR invalid cursor: use 0, $ or a cursor that KVWATCH has returned"u8) ? request : null;
    }

    /// <summary>Whether a call that has no events should be answered now.</summary>
    public bool IsDue(bool isAtEnd) => !MayBlock && (isAtEnd || AgeMs >= WorkMs || session.Closing);

    /// <inheritdoc cref="IContinuation.TryEnd"/>
    public bool TryEnd(bool withError)
    {
        if (!MayBlock)
            return false;
        (_blockMs, IsUnblockedWithError) = (0, withError);
        return true;
    }

    /// <summary>Replies. Up to level leader, a cut-off node reports its changes, but not that there are none.</summary>
    public void Answer(ref CommandContext context, bool isAtEnd)
    {
        var reply = context.Reply;
        if (IsUnblockedWithError || (IsCutOff && (session.Levels.Read > ConsistencyLevel.Leader || IsIdle(isAtEnd))))
        {
            reply.Error(IsUnblockedWithError ? Errors.Unblocked : CutOff);
            return;
        }
        reply.Array(5);
        reply.Bulk(TextOf(Cursors));
        reply.Bulk(IsListing ? "listing" : "following");
        reply.Array(Events.Count);
        foreach (var (state, key, version, expiresAtMs) in Events)
        {
            reply.Array(4);
            reply.Bulk(state == KeyState.Changed ? "changed" : "deleted");
            reply.Bulk(key.AsSpan());
            reply.Bulk(version.ToString(CultureInfo.InvariantCulture));
            reply.Integer(expiresAtMs == 0 ? -1 : expiresAtMs);
        }
        reply.Bulk(Cursors.Count == 1 && Cursors.TryGetValue(replica.Groups.Map.Founder, out var only)
            ? only.Seen.ToString()
            : string.Join('.', Cursors.Select(static part => $"{part.Key}.{part.Value.Seen}")));
        reply.Bulk(TextOf(Repeating()));
    }

    private static string TextOf(IEnumerable<KeyValuePair<string, WatchCursor>> cursors) =>
        string.Join('.', cursors.Select(static part => $"{part.Key}.{part.Value}"));

    // A cursor that has reached another segment is worth a reply, since the old one could leave the history.
    private bool IsIdle(bool isAtEnd) => isAtEnd && Events.Count == 0 && !IsStarting && Cursors.All(
        next => _given.TryGetValue(next.Key, out var given)
            && (given.Node, given.Next.Segment) == (next.Value.Node, next.Value.Next.Segment));

    // Unlike the given cursor, it notices the loss of a write that this reply has shown.
    private Dictionary<string, WatchCursor> Repeating()
    {
        var cursors = new Dictionary<string, WatchCursor>(_given, StringComparer.Ordinal);
        foreach (var (group, next) in Cursors)
        {
            cursors[group] = _given.TryGetValue(group, out var given)
                ? given with { Seen = next.Seen, Node = given.Node == next.Node ? given.Node : IncarnationId.None }
                : next with { Listing = Lists ? 0 : null };
        }
        return cursors;
    }

    private bool TryReadCursors(string text)
    {
        var isValid = text is "0" or "$" || text.Split('.', (2 * SlotMap.MaxGroups) + 1).Chunk(2).All(
            pair => pair.Length == 2 && WatchCursor.Parse(pair[1]) is { } cursor && Cursors.TryAdd(pair[0], cursor));
        IsStarting = Cursors.Count == 0 || IsListing;
        _given = new(Cursors, StringComparer.Ordinal);
        return isValid;
    }
}
