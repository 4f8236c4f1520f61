using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// SESSION in a cluster with groups. A token has a part for each group that the connection has used.
/// <code>token = group "." part { "." group "." part } | part of the group that owned every slot at first</code>
/// </summary>
internal sealed class SessionGather(ClientRoutes client) : Gather
{
    private readonly SortedDictionary<string, string> _replies = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override bool MayBlock => true;

    /// <summary>False if the command has a token, and a part of that is malformed.</summary>
    public static bool HasValidToken(ref readonly CommandContext context)
    {
        if (context.Count == 1)
            return true;
        if (PartsOf(context[1], context.Replica.Groups.Map) is not { } parts)
            return false;
        return parts.Values.All(static part => SessionToken.Parse(Encoding.Latin1.GetBytes(part)) is not null);
    }

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var own = context.Replica.Groups.Name;
        var tokens = context.Count > 1 ? PartsOf(context[1], map)! : null;
        var groups = tokens?.Keys
            ?? client.Handles.Where(static handle => !handle.IsUnused).Select(static handle => handle.Link.Group)
                .Append(own).Distinct(StringComparer.Ordinal);
        List<Part> parts = [];
        foreach (var group in groups.Where(g => !_replies.ContainsKey(g)))
        {
            // A group that has given all its slots away may be gone, and every node of the receivers has its keys.
            if (group != own && map[group].Owned.IsEmpty)
                continue;
            var arguments = new ArgumentList();
            for (var i = 0; i < context.Count; i++)
                arguments.Add(i == 1 ? Encoding.Latin1.GetBytes(tokens![group]) : context[i]);
            parts.Add(new(group, arguments.Take(0, arguments.Count), RangeSet.None, []));
        }
        return parts;
    }

    /// <summary>A token must cover the connection's writes, which another group's replica may not have yet.</summary>
    public override bool AsksLeaderOf(string group, ref readonly CommandContext context)
    {
        if (context.Count > 1 || group == context.Replica.Groups.Name)
            return false;
        return client.Find(group, Target.Leader) is { IsClosed: false };
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply) =>
        _replies[handle.Link.Group] = Encoding.Latin1.GetString(RespValues.ElementsOf(reply).Span).TrimEnd();

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (context.Count > 1)
            context.Reply.Ok();
        else if (_replies.Count == 1 && _replies.TryGetValue(context.Replica.Groups.Map.Founder, out var token))
            context.Reply.Bulk(token);
        else
            context.Reply.Bulk(string.Join('.', _replies.Select(static part => $"{part.Key}.{part.Value}")));
    }

    // By group; null if it is malformed.
    private static Dictionary<string, string>? PartsOf(ReadOnlySpan<byte> token, SlotMap map)
    {
        var fields = Encoding.Latin1.GetString(token).Split('.', (2 * SlotMap.MaxGroups) + 1);
        if (fields.Length == 1)
            fields = [map.Founder, fields[0]];
        var parts = new Dictionary<string, string>(StringComparer.Ordinal);
        return fields.Chunk(2).All(pair => pair.Length == 2 && parts.TryAdd(pair[0], pair[1])) ? parts : null;
    }
}
