using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Shards;

namespace KvStore.Serving.Families.Shards;

/// <summary>
/// The subcommands of KVSHARDS for pins. PIN and UNPIN answer OK once the slot map has the change; the keys then move
/// as in a rebalance.
/// <code>
/// CROSSINGS = array of map: database, prefix, command, key
/// </code>
/// </summary>
internal static class PinCommands
{
    /// <summary><c>PIN database prefix [group]</c>.</summary>
    public static void Pin(ref CommandContext context)
    {
        if (context.Count > 5)
            context.Reply.Error(Errors.Syntax);
        else
            Place(ref context, context.Count == 5 ? context.Text(4) : null, isRemoval: false);
    }

    /// <summary><c>UNPIN database prefix</c>.</summary>
    public static void Unpin(ref CommandContext context) => Place(ref context, group: null, isRemoval: true);

    public static void Crossings(ref CommandContext context)
    {
        var (crossings, reply) = (ShardStatus.Of(context.Replica).Crossings, context.Reply);
        reply.Array(crossings.Count);
        foreach (var crossing in crossings)
        {
            reply.Map(4);
            WriteRule(crossing.Database, crossing.Prefix, reply);
            reply.Field("command", crossing.Command);
            reply.Bulk("key");
            reply.Bulk(Encoding.Latin1.GetBytes(crossing.Key));
        }
    }

    /// <summary>Writes the fields <c>database</c> and <c>prefix</c>.</summary>
    public static void WriteRule(int database, string prefix, ReplyWriter reply)
    {
        reply.Field("database", database);
        reply.Bulk("prefix");
        reply.Bulk(Encoding.Latin1.GetBytes(prefix));
    }

    private static void Place(ref CommandContext context, string? group, bool isRemoval)
    {
        if (KvShardsCommands.TryResume(ref context) || !KeyspaceCommands.TryDatabase(ref context, 2, out var database))
            return;
        if (context[3].Length > PinTable.MaxPrefixBytes)
        {
            context.Reply.Answer($"a prefix has at most {PinTable.MaxPrefixBytes} bytes");
            return;
        }
        var change = new PinChange(database, Encoding.Latin1.GetString(context[3]), group, isRemoval);
        if (!ShardPlan.TryCreate(ShardStatus.Of(context.Replica), change, out var plan, out var refusal))
            context.Reply.Answer(refusal);
        else if (plan.ChangesMap)
            KvShardsCommands.Request(ref context, new(context.Replica, plan.Map, 0) { IsForPin = true });
        else
            context.Reply.Ok();
    }
}
