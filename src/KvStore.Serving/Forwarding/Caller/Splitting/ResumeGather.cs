using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// KVRESUME on its client's node. A new session begins in this node's group, and in all that own slots. One that
/// resumes takes up to three steps, so that its <see cref="SessionMembers"/> hold wherever it is interrupted:
/// <list type="number">
/// <item>Those groups and its members end their bindings, and say what has run.</item>
/// <item>If all members know it, it begins in the other groups.</item>
/// <item>The earlier members learn of the new ones.</item>
/// </list>
/// Another group that has no leader or refuses writes is left out, so that the other keys stay in use.
/// </summary>
internal sealed class ResumeGather(long first, long count, long waitedMs, Targets targets) : Gather
{
    /// <summary>No client has more unanswered commands.</summary>
    private const long MaxCommands = 1 << 20;

    /// <summary>A connection is not renewed for a stale session before this. Receipts last much longer.</summary>
    private const long FreshMs = 5_000;

    private readonly Dictionary<string, (GroupAnswer Answer, SessionHandle Handle, long Epoch)> _answers =
        new(StringComparer.Ordinal);

    private readonly HashSet<string> _absent = new(StringComparer.Ordinal);
    private SessionMembers _members = SessionMembers.None;

    /// <inheritdoc/>
    public override bool IsOfConnection => true;

    private bool IsComplete => _members.Groups.Count > 0 && _members.Groups.All(IsBound);

    /// <summary>Null if the command is malformed, and has its error.</summary>
    public static ResumeGather? Of(ref readonly CommandContext context, Targets targets) =>
        TryRead(in context, out var first, out var count, out var waitedMs)
            ? new(first, count, waitedMs, targets)
            : null;

    /// <summary>Whether a group's answer says that the session has written there.</summary>
    public static bool NamesWrites(SessionHandle handle) =>
        handle.Replies is [{ Span: [(byte)'$', ..] } reply] && AnswerIn(reply).End > 0;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var wanted = OwnersOf(map, context.Replica).Where(group => !_absent.Contains(group)).ToList();
        if (count == 0 && _answers.Count == 0)
            _members = new(map.Epoch, wanted);
        // Its members may have given all their slots away.
        var known = _members.Groups.Count > 0 || _answers.Count == 0
            ? _members.Groups
            : map.Groups.Select(static group => group.Name);
        var unasked = (count == 0 ? known : wanted.Union(known, StringComparer.Ordinal))
            .Where(group => !_answers.ContainsKey(group) && !_absent.Contains(group)).ToList();
        if (count == 0 || unasked.Count > 0)
            return PartsOf(unasked, mayBegin: count == 0, count == 0 ? _members : SessionMembers.None, in context);
        if (IsComplete && wanted.FindAll(group => !IsBound(group)) is [_, ..] added)
            return PartsOf(added, mayBegin: true, _members.With(_members with { Groups = added }), in context);
        var behind = _answers.Keys
            .Where(group => IsBound(group) && _answers[group].Answer.Members.Groups.Count < _members.Groups.Count);
        return PartsOf(behind, mayBegin: false, _members, in context);
    }

    /// <summary>Not a group that is bound already, since it may have to learn of other members.</summary>
    public override bool TryDoWithout(string group, ref readonly CommandContext context) =>
        group != context.Replica.Groups.Name && !IsBound(group) && _absent.Add(group);

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply)
    {
        var answer = AnswerIn(reply);
        _answers[handle.Link.Group] = (answer, handle, handle.Epoch);
        _members = _members.With(answer.Members);
    }

    /// <summary>Numbers the connection's commands from now on, and replies how many may have run.</summary>
    public override void Join(ref CommandContext context)
    {
        var (replica, id) = (context.Replica, Resumption.IdOf(in context));
        var (own, boundAtMs) = (replica.Groups.Name, replica.ElapsedMs);
        var groups = new BoundGroups(own, replica.Groups.Map.Epoch)
        {
            LacksGroup = _absent.Count > 0,
            IsStale = () => replica.Groups.IsActive && replica.ElapsedMs - boundAtMs >= FreshMs && IsStale(replica),
        };
        var replay = count == 0 ? null : NewReplay();
        foreach (var (group, (answer, handle, epoch)) in _answers.Where(known => IsBound(known.Key)).ToList())
        {
            groups.Add(group, answer.Ticket, group == own ? context.Bindings.Find(id, answer.Ticket) : null);
            replay?.Add(answer.Entries.Span, answer.LostEnd, answer.End);
            // This lives as long as the connection.
            _answers[group] = (answer with { Entries = default }, handle, epoch);
        }
        context.Session.Numbering = new(context.Session, id, groups.Local)
        {
            Groups = groups, Number = first, Replay = replay, WaitedMs = waitedMs,
        };
        context.Reply.Integer(replay is { IsComplete: true } ? replay.KeptEnd - first : count);
    }

    private static bool TryRead(ref readonly CommandContext context, out long first, out long count, out long waitedMs)
    {
        (first, count, waitedMs) = (0, 0, 0);
        if (context.Count is not (2 or 4 or 5))
            return context.Refuse(Errors.Syntax);
        if (context.Count == 2)
            return true;
        if (!context.TryInteger(2, out first) || !context.TryInteger(3, out count))
            return false;
        if (context.Count == 5 && !context.TryInteger(4, out waitedMs))
            return false;
        return (first is >= 0 and < long.MaxValue / 2 && count is >= 0 and <= MaxCommands && waitedMs >= 0)
            || context.Refuse(Errors.NotAnInteger);
    }

    private static GroupAnswer AnswerIn(ReadOnlyMemory<byte> reply) =>
        GroupAnswer.Read(RespValues.ElementsOf(reply)[..^2]);

    private static IEnumerable<string> OwnersOf(SlotMap map, Replica replica) => map.Groups
        .Where(static group => !group.Owned.IsEmpty).Select(static group => group.Name)
        .Union([replica.Groups.Name], StringComparer.Ordinal);

    private bool IsBound(string group) => _answers.TryGetValue(group, out var known) && known.Answer.Ticket != 0;

    private List<Part> PartsOf(
        IEnumerable<string> groups, bool mayBegin, SessionMembers members, ref readonly CommandContext context)
    {
        var arguments = Resumption.PartOf(in context, first, count, mayBegin, members);
        return [.. groups.Select(group => new Part(group, arguments, RangeSet.None, []))];
    }

    // An absent group may still run a first attempt, once it is given the key.
    private Replay NewReplay()
    {
        var keysHaveStayed = _absent.Count == 0 && _answers.Values.All(known => known.Epoch == _members.Epoch);
        var bound = _answers.Keys.Where(IsBound).ToHashSet(StringComparer.Ordinal);
        return new(first, count)
        {
            IsComplete = IsComplete,
            Known = keysHaveStayed ? (bound, _members.Epoch) : null,
        };
    }

    // A group forgets a session that it has not bound, and one without slots may go.
    private bool IsStale(Replica replica)
    {
        var (map, own) = (replica.Groups.Map, replica.Groups.Name);
        foreach (var group in map.Groups)
        {
            var isBound = IsBound(group.Name) && !_answers[group.Name].Handle.IsClosed;
            if (!isBound && !group.Owned.IsEmpty && (group.Name == own || targets.HasLiveLeader(group.Name)))
                return true;
        }
        if (map.Epoch == _members.Epoch && _absent.Count == 0)
            return false;
        return !IsComplete || _members.Groups.Any(group => group != own && map[group].Owned.IsEmpty);
    }
}
