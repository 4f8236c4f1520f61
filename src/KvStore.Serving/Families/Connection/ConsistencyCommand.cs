using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Connection;

/// <summary>
/// <c>CONSISTENCY [level] [READ level] [WRITE level] [CONDITIONAL level]</c>: how many voters stand behind what the
/// connection reads and writes from here on; without arguments, how many do.
/// </summary>
internal static class ConsistencyCommand
{
    public static void Consistency(ref CommandContext context)
    {
        if (context.Count == 1)
        {
            var (levels, preferred) = (context.Session.Levels, context.Session.PreferredLevels);
            context.Reply.Map(3);
            context.Reply.Field("read", NameOf(levels.Read, preferred.Read));
            context.Reply.Field("write", NameOf(levels.Write, preferred.Write));
            context.Reply.Field("conditional", LevelNames.Of(levels.OfConditionals));
            return;
        }
        var chosen = context.Session.Chosen;
        var at = 1;
        if (context.Count % 2 == 0)
        {
            if (!TryLevel(ref context, at++, out var both))
                return;
            chosen = chosen with { Read = both, Write = both, Conditional = ConsistencyLevel.One };
        }
        for (; at < context.Count; at += 2)
        {
            var (isRead, isWrite) = (context.Is(at, "READ"u8), context.Is(at, "WRITE"u8));
            if (!isRead && !isWrite && !context.Is(at, "CONDITIONAL"u8))
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
            if (!TryLevel(ref context, at + 1, out var level))
                return;
            chosen = isRead ? chosen with { Read = level }
                : isWrite ? chosen with { Write = level }
                : chosen with { Conditional = level.OfConditionals };
        }
        context.Session.Chosen = chosen;
        context.Session.UpdateLevels();
        context.Reply.Ok();
    }

    // Only what runs locally is reported as one, so a client can send the report back.
    private static string NameOf(ConsistencyLevel level, ConsistencyLevel preferred) =>
        level == preferred ? LevelNames.Of(level) : LevelNames.Default;

    private static bool TryLevel(ref CommandContext context, int index, out NamedLevel level)
    {
        var found = NamedLevel.Find(context.Text(index));
        level = found.GetValueOrDefault();
        if (found is not null)
            return true;
        context.Reply.Error($"ERR '{context.Text(index)}' is not a consistency level; use {LevelNames.Choices}");
        return false;
    }
}
