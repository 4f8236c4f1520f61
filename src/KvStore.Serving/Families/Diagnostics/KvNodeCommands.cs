using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>
/// KVNODE: the actors, peers and log of the node that answers, for <c>kv actor</c>, <c>remote</c> and <c>log</c>.
/// <code>
/// ACTORS, PEERS = array of map
/// LOG           = map: last, events (array of map)
/// </code>
/// In the text format each of the inner maps is a line.
/// </summary>
internal static class KvNodeCommands
{
    /// <summary>As in Petabridge.Cmd. It reaches the actors of client connections.</summary>
    private const long DefaultDepth = 4;

    /// <summary>Far longer than any actor's path.</summary>
    private const int MaxPathBytes = 4096;

    public static void Actors(ref CommandContext context)
    {
        var (depth, start) = (DefaultDepth, "");
        for (var i = 2; i < context.Count; i += 2)
        {
            if (i + 1 < context.Count && context.Is(i, "DEPTH"u8))
            {
                if (!context.TryInteger(i + 1, out depth))
                    return;
            }
            else if (i + 1 < context.Count && context.Is(i, "START"u8) && context[i + 1].Length <= MaxPathBytes)
            {
                start = context.Text(i + 1).TrimEnd('/');
            }
            else
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        if (depth < 1)
            context.Reply.Error("ERR the depth must be at least 1");
        else
            Write(context.Reply, context.Diagnostics?.Actors(start, int.CreateSaturating(depth)) ?? []);
    }

    public static void Peers(ref CommandContext context)
    {
        if (context.Diagnostics?.Peers() is { } peers)
            Write(context.Reply, peers);
        else
            context.Reply.Error("ERR this node's transport keeps no statistics; see kv.cluster.transport");
    }

    public static void Log(ref CommandContext context)
    {
        var (reply, since) = (context.Reply, 0L);
        if (context.Count > 3)
        {
            reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        if (context.Count == 3 && !context.TryInteger(2, out since))
            return;
        if (context.Diagnostics?.LogSince(since) is not var (last, lines))
        {
            reply.Error("ERR this node keeps no log lines, because it logs through akka.loggers");
            return;
        }
        if (reply.Format != ReplyFormat.Text)
        {
            reply.Map(2);
            reply.Field("last", last);
            reply.Bulk("events");
        }
        Write(reply, lines);
    }

    private static void Write(ReplyWriter reply, IReadOnlyList<DiagnosticRow> rows)
    {
        reply.Array(rows.Count);
        foreach (var row in rows)
        {
            if (reply.Format == ReplyFormat.Text)
            {
                reply.Line(string.Join(' ', row.Fields.Select(static field => $"{field.Name}={field.Value}")));
                continue;
            }
            reply.Map(row.Fields.Count);
            foreach (var (name, value) in row.Fields)
            {
                if (value is string text)
                    reply.Field(name, text);
                else
                    reply.Field(name, Convert.ToInt64(value, provider: null));
            }
        }
    }
}
