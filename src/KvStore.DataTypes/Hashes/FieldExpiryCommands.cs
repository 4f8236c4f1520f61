using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>The commands that take <c>FIELDS</c>: they read and write the deadlines of single fields.</summary>
internal static class FieldExpiryCommands
{
    // The replies for one field.
    private const int NoField = -2;
    private const int NoDeadline = -1;
    private const int Unchanged = 0;
    private const int Changed = 1;
    private const int Deleted = 2;

    // The deadline that deletes a field.
    private const long LongAgoMs = 1;

    // The longest of those replies.
    private const int ResultBytes = 5;

    public static void Expire(ref CommandContext context, FieldTime time)
    {
        // The lookup of a field checks the type of the key too.
        var fields = default(FieldArguments);
        if (fields.TryReadExpire(ref context, time))
            ChangeAll(ref context, fields, fields.DeadlineMs, repliesResults: true);
        else
            Begin(ref context);
    }

    public static void Persist(ref CommandContext context)
    {
        var fields = Begin(ref context);
        if (fields.TryReadFields(ref context))
            ChangeAll(ref context, fields, deadlineMs: 0, repliesResults: true);
    }

    public static void GetTimes(ref CommandContext context, FieldTime time)
    {
        var fields = Begin(ref context);
        if (!fields.TryReadFields(ref context))
            return;
        var hashes = context.Keyspace.Hashes;
        context.Reply.Array(fields.Count);
        for (var i = fields.First; i < fields.End; i++)
        {
            var exists = hashes.TryGet(context[1], context[i], out _);
            var ms = exists ? hashes.DeadlineOf(context[1], context[i]) : 0;
            if (ms == 0)
            {
                context.Reply.Integer(exists ? NoDeadline : NoField);
                continue;
            }
            if (time is FieldTime.Seconds or FieldTime.Milliseconds)
                ms = context.Facts.RemainingMs(ms);
            context.Reply.Integer(time is FieldTime.Seconds or FieldTime.AtSecond ? (ms + 999) / 1000 : ms);
        }
    }

    public static void GetAndDelete(ref CommandContext context)
    {
        var fields = Begin(ref context);
        if (!fields.TryReadFields(ref context))
            return;
        ReplyValues(ref context, fields, deletes: true);
        ChangeAll(ref context, fields, LongAgoMs, repliesResults: false);
    }

    public static void GetAndExpire(ref CommandContext context)
    {
        var fields = Begin(ref context);
        if (!fields.TryReadOptions(ref context, sets: false))
            return;
        ReplyValues(ref context, fields, HasPassed(ref context, fields.DeadlineMs));
        if (fields.DeadlineMs != 0 || fields.HasKeyword)
            ChangeAll(ref context, fields, fields.DeadlineMs, repliesResults: false);
    }

    public static void SetAndExpire(ref CommandContext context)
    {
        var (fields, hashes) = (default(FieldArguments), context.Keyspace.Hashes);
        if (!fields.TryReadOptions(ref context, sets: true) || !HashCommands.Fit(ref context, fields.First, fields.End))
            return;
        WriteLimit.Check(context[1].Length, fields.Count);
        for (var i = fields.First; i < fields.End && fields.Condition != FieldCondition.None; i += 2)
        {
            if (hashes.TryGet(context[1], context[i], out _) == (fields.Condition == FieldCondition.Present))
                continue;
            context.Reply.Integer(0);
            return;
        }
        for (var i = fields.First; i < fields.End; i += 2)
        {
            if (fields.HasKeyword)
                HashCommands.SetKeepingDeadline(hashes, context[1], context[i], context[i + 1]);
            else
                hashes.Set(context[1], context[i], context[i + 1]);
        }
        context.Notify(HashType.FieldSet, context[1]);
        if (fields.DeadlineMs != 0)
        {
            for (var i = fields.First; i < fields.End; i += 2)
                SetDeadline(ref context, i, fields.DeadlineMs);
            Notify(ref context, fields.DeadlineMs);
        }
        context.Reply.Integer(1);
    }

    // Redis checks the type of the key before the arguments.
    private static FieldArguments Begin(ref CommandContext context)
    {
        context.Keyspace.Hashes.Open(context[1]).Check();
        return default;
    }

    private static bool HasPassed(ref CommandContext context, long deadlineMs) =>
        deadlineMs != 0 && deadlineMs <= context.Keyspace.NowMs;

    // Before any write, so that a reply that is too long changes nothing.
    private static void ReplyValues(ref CommandContext context, FieldArguments fields, bool deletes)
    {
        var meter = default(ReplyMeter);
        do
        {
            // A field that is named twice is gone the second time.
            var seen = deletes && fields.Count > 1 ? new HashSet<byte[]>(BytesComparer.Instance) : null;
            context.Reply.Array(fields.Count);
            for (var i = fields.First; i < fields.End; i++)
            {
                if (context.Keyspace.Hashes.TryGet(context[1], context[i], out var entry)
                    && seen?.Add(context[i].ToArray()) != false)
                    meter.Value(context.Reply, entry);
                else
                    context.Reply.Null();
            }
        }
        while (meter.Restart(context.Reply));
    }

    private static void ChangeAll(
        ref CommandContext context, FieldArguments fields, long deadlineMs, bool repliesResults)
    {
        WriteLimit.Check(context[1].Length, fields.Count);
        if (repliesResults)
        {
            context.Reply.Array(fields.Count);
            context.Reply.ThrowIfTooLong((long)fields.Count * ResultBytes);
        }
        var hasChanged = false;
        for (var i = fields.First; i < fields.End; i++)
        {
            var result = Change(ref context, fields, i, deadlineMs);
            hasChanged |= result > Unchanged;
            if (repliesResults)
                context.Reply.Integer(result);
        }
        if (hasChanged)
            Notify(ref context, deadlineMs);
    }

    private static int Change(ref CommandContext context, FieldArguments fields, int index, long deadlineMs)
    {
        var hashes = context.Keyspace.Hashes;
        var deletes = HasPassed(ref context, deadlineMs);
        if (!hashes.TryGet(context[1], context[index], out _))
        {
            // As HDEL does, so that a renewal in flight cannot bring an expired field back.
            if (deletes && fields.Condition == FieldCondition.None)
                hashes.Delete(context[1], context[index]);
            return NoField;
        }
        if (deadlineMs == 0 && hashes.DeadlineOf(context[1], context[index]) == 0)
            return NoDeadline;
        if (fields.Condition != FieldCondition.None && !fields.Replaces(hashes.DeadlineOf(context[1], context[index])))
            return Unchanged;
        SetDeadline(ref context, index, deadlineMs);
        return deletes ? Deleted : Changed;
    }

    private static void SetDeadline(ref CommandContext context, int index, long deadlineMs)
    {
        context.Keyspace.Hashes.SetDeadline(context[1], context[index], deadlineMs);
        // A string that lost to the hash must not reappear when the last field goes.
        if (HasPassed(ref context, deadlineMs) && context.Keyspace.TypeOf(context[1]) == KeyType.String)
            context.Keyspace.Delete(context[1]);
    }

    private static void Notify(ref CommandContext context, long deadlineMs) => context.Notify(
        deadlineMs == 0 ? KeyEvent.FieldPersist
        : HasPassed(ref context, deadlineMs) ? HashType.FieldDeleted
        : KeyEvent.FieldExpire,
        context[1]);
}
