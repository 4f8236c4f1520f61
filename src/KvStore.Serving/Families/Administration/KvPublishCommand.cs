using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Users;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA PUBLISH, for restores and imports: a transaction on one key, which may be far larger than EXEC allows. The
/// leader tests its condition, and then runs all of its <see cref="StagedCommands"/> or, after an error, none.
/// <code>
/// PUBLISH name (COMMANDS bytes | STAGE id) [PXAT ms] [AFTER ms | [ABSENT] [(UNCHANGED | UNCOLLECTED) mark ...]]
///   = nil if the condition is false
///   = [digits, the group's mark afterwards]
/// </code>
/// A command's digit is 0 if it replied with 0 or less, nil or an empty array, and otherwise 1.
/// The name is a <see cref="StorageKey"/>, so it selects the database, and needs the permission for that.
/// <see cref="PublishCondition"/> has the options.
/// </summary>
internal static class KvPublishCommand
{
    private const int OptionsAt = 5;

    public static void Publish(ref CommandContext context)
    {
        var (session, isStaged) = (context.Session, context.Is(3, "STAGE"u8));
        var key = StorageKey.Parse(context[2]);
        if (!(isStaged || context.Is(3, "COMMANDS"u8)) || key.IsMember
            || PublishCondition.Parse(in context, OptionsAt) is not { } condition)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        var stage = isStaged ? KvStageCommands.Find(in context, 4) : null;
        if (isStaged && (stage is null || stage.Filled < stage.Bytes.Length))
        {
            context.Reply.Error(KvStageCommands.StageLost);
            return;
        }
        var (database, stages) = (session.Database, context.Connections.Stages);
        context.Select(key.Database);
        try
        {
            Publish(ref context, key, stage is null ? context[4] : stage.Bytes, condition, database);
        }
        finally
        {
            context.Select(database);
        }
        // A draft that is not committed runs again.
        if (isStaged)
            context.Running.AfterRound(() => stages.Drop(session));
    }

    private static void Publish(
        ref CommandContext context, scoped StorageKey key, scoped ReadOnlySpan<byte> commands,
        PublishCondition condition, int selected)
    {
        var words = new ArgumentList();
        if (Check(in context, key, commands, words, selected, out var count, out var needsRoom) is { } refusal)
        {
            context.Reply.Error(refusal);
            return;
        }
        // Making room may evict this key, so the condition is tested again. A key that is kept evicts nothing.
        var holds = condition.Holds(in context, key);
        if (holds && condition.IsInDoubt(in context, key))
            context.Reply.Error(PublishCondition.InDoubt);
        // A transaction that has deleted the old value is not stopped any more, so it must ask first.
        else if (holds && needsRoom && !context.Keyspace.MakeRoom())
            context.Reply.Error(Errors.NoRoom(in context));
        else if (!holds || (needsRoom && !condition.Holds(in context, key)))
            context.Reply.Null();
        else if (condition is { AfterMs: null, DeadlineMs: > 0 and var ms } && ms <= context.Replica.Data.NowMs)
            context.Reply.Error("ERR the key's deadline has passed; not applied"u8);
        else
            Apply(in context, key, commands, words, new byte[count], condition.DeadlineMs);
    }

    private static void Apply(
        ref readonly CommandContext context, scoped StorageKey key, scoped ReadOnlySpan<byte> commands,
        ArgumentList words, byte[] digits, long? deadlineMs)
    {
        // The stage was sized for the memory, and a restore could not go on after a refusal.
        using var prepayment = context.Keyspace.Account.Prepay();
        context.Running.TryBegin();
        if (Run(in context, commands, words, digits) is { } error)
            context.Running.Exceed(error);
        else if (deadlineMs is { } ms && !context.Keyspace.SetExpiry(key.Key, ms) && StagedCommands.IsUnfinished(ms))
            context.Running.Exceed("ERR a part of a key must not be empty; not applied");
        if (context.Running.End() is { } failure)
        {
            context.Reply.Error(failure);
            return;
        }
        context.Reply.Array(2);
        context.Reply.Bulk(digits);
        context.Reply.Bulk(KvStageCommands.MarkOf(in context));
    }

    // Before the condition, which would tell a user without permission whether the key exists.
    private static string? Check(
        ref readonly CommandContext context, scoped StorageKey key, scoped ReadOnlySpan<byte> commands,
        ArgumentList words, int selected, out int count, out bool needsRoom)
    {
        (count, needsRoom) = (0, false);
        var needsSelect = false;
        do
        {
            if (!StagedCommands.TryRead(ref commands, words))
                return "ERR the staged commands are malformed";
            var arguments = words.Take(0, words.Count);
            if (SpecOf(in context, arguments) is not { Writes: true } spec || !spec.Accepts(arguments.Count)
                || !UsesOnly(key, spec, arguments))
                return $"ERR staged command {count + 1} is not a write to this key alone";
            if (context.Authorization.RefusalInStage(spec, arguments, context.Session) is { } refusal)
                return refusal;
            count++;
            // The permission for KVDATA IMPORT, which has no keys, is one for all databases.
            needsSelect |= spec.HasKeys && key.Database != selected;
            needsRoom |= spec.NeedsRoom || (!spec.HasKeys && KvImportCommand.AlwaysStores(arguments));
        }
        while (!commands.IsEmpty);
        return needsSelect ? DatabaseAccess.RefusalToSelect(in context, key.Database) : null;
    }

    private static bool UsesOnly(scoped StorageKey key, CommandSpec spec, RequestArguments arguments)
    {
        if (spec.Has(CommandTraits.ImportsEntry))
        {
            var entry = StorageKey.Parse(arguments[2]);
            return arguments.Count > 3 && entry.Database == key.Database && entry.Key.SequenceEqual(key.Key);
        }
        var hasKey = false;
        foreach (var i in spec.KeysIn(arguments))
        {
            if (!arguments[i].SequenceEqual(key.Key))
                return false;
            hasKey = true;
        }
        return hasKey && spec.Reach is Reach.Keys or Reach.EachKey && !spec.Has(CommandFlags.NoMulti);
    }

    private static CommandSpec? SpecOf(ref readonly CommandContext context, RequestArguments arguments) =>
        context.Names.Find(arguments[0])?.Resolve(arguments);

    // Returns the first error.
    private static string? Run(
        ref readonly CommandContext context, scoped ReadOnlySpan<byte> commands, ArgumentList words, byte[] digits)
    {
        var (data, output) = (context.Replica.Data, new ReplyBuffer(context.Limits.MaxReplyBytes));
        var (reply, mostBytes) = (new ReplyWriter(output), data.Writes.WrittenBytes + data.LongestAtomicBytes);
        for (var i = 0; StagedCommands.TryRead(ref commands, words); i++)
        {
            var arguments = words.Take(0, words.Count);
            output.Clear();
            reply.Begin(ReplyFormat.Resp2);
            context.Executor.CallNested(SpecOf(in context, arguments)!, arguments, reply, context.Session);
            if (output.Written is [(byte)'-', .. var error, _, _])
                return Encoding.Latin1.GetString(error);
            if (data.Writes.WrittenBytes > mostBytes)
                return $"ERR the staged commands write more than {data.LongestAtomicBytes} bytes; not applied";
            var isNothing = output.Written is [_, (byte)'-', ..] or [(byte)':' or (byte)'*', (byte)'0', ..];
            digits[i] = isNothing ? (byte)'0' : (byte)'1';
        }
        return null;
    }
}
