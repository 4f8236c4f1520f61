using KvStore.Commands.Execution;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>The subcommands of XGROUP: <c>XGROUP subcommand key group ...</c>.</summary>
internal static class GroupCommands
{
    private const int FirstOption = 5;
    private const int MaxCreateArguments = 8;

    public static void Create(ref CommandContext context)
    {
        if (!TryReadOptions(ref context, isCreate: true, out var makesStream, out var entriesRead))
            return;
        var stream = new StoredStream(ref context, 2);
        var exists = stream.Exists;
        if (!makesStream && !CheckExists(ref context, stream))
            return;
        if (context.Count > MaxCreateArguments)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        var id = stream.State.LastId;
        if ((context[4] is not [(byte)'$'] && !context.TryId(4, out id)) || !context.NamesFit(context[3], []))
            return;
        if (ConsumerGroup.TryFind(stream, context[3], out _))
        {
            context.Reply.Error("BUSYGROUP Consumer Group name already exists"u8);
            return;
        }
        if (!exists)
            stream.Save(default);
        var key = new GroupKey(context[3], StreamNames.Pack(context.Keyspace.NextStamp()));
        ConsumerGroup.Create(stream, key, new GroupPosition(id, entriesRead));
        context.Reply.Ok();
    }

    public static void SetId(ref CommandContext context)
    {
        if (!TryReadOptions(ref context, isCreate: false, out _, out var entriesRead)
            || !TryFind(ref context, out var group))
            return;
        if (context.Count > FirstOption + 2)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        var id = new StoredStream(ref context, 2).State.LastId;
        if (context[4] is not [(byte)'$'] && !context.TryBound(4, 0, out id))
            return;
        group.MoveTo(new GroupPosition(id, entriesRead));
        context.Reply.Ok();
    }

    public static void Destroy(ref CommandContext context)
    {
        var stream = new StoredStream(ref context, 2);
        if (!CheckExists(ref context, stream))
            return;
        var exists = ConsumerGroup.TryFind(stream, context[3], out var group);
        if (exists)
            group.Destroy();
        context.Reply.Integer(exists ? 1 : 0);
    }

    public static void CreateConsumer(ref CommandContext context)
    {
        if (!TryFind(ref context, out var group) || !context.NamesFit(context[3], context[4]))
            return;
        var isNew = !group.HasConsumer(context[4])
            && group.Touch(context[4], context.Keyspace.NowMs, isActive: false, context.Facts);
        context.Reply.Integer(isNew ? 1 : 0);
    }

    public static void DeleteConsumer(ref CommandContext context)
    {
        if (!TryFind(ref context, out var group))
            return;
        if (group.HasConsumer(context[4]))
            context.Notify(StreamType.ConsumerDeleted, context[2]);
        context.Reply.Integer(group.DeleteConsumer(context[4]));
    }

    /// <summary>The error for a subcommand whose key exists without the group.</summary>
    public static string NoSuchGroup(ref readonly CommandContext context) =>
        $"NOGROUP No such consumer group '{context.Text(3)}' for key name '{context.Text(2)}'";

    private static bool TryFind(scoped ref CommandContext context, out ConsumerGroup group)
    {
        var stream = new StoredStream(ref context, 2);
        if (ConsumerGroup.TryFind(stream, context[3], out group))
            return true;
        if (CheckExists(ref context, stream))
            context.Reply.Error(NoSuchGroup(in context));
        return false;
    }

    private static bool CheckExists(ref CommandContext context, scoped StoredStream stream) =>
        stream.Exists || context.Refuse(
            "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "u8
            + "MKSTREAM option to create an empty stream automatically."u8);

    private static bool TryReadOptions(
        ref CommandContext context, bool isCreate, out bool makesStream, out long entriesRead)
    {
        (makesStream, entriesRead) = (false, GroupPosition.Unknown);
        for (var i = FirstOption; i < context.Count; i++)
        {
            if (isCreate && context.Is(i, "MKSTREAM"u8))
            {
                makesStream = true;
                continue;
            }
            if (!context.IsOption(i, "ENTRIESREAD"u8))
            {
                context.Reply.Error(Errors.WrongArguments(in context));
                return false;
            }
            if (!context.TryInteger(++i, out entriesRead))
                return false;
            if (entriesRead < GroupPosition.Unknown)
                return context.Refuse("ERR value for ENTRIESREAD must be positive or -1"u8);
        }
        return true;
    }
}
