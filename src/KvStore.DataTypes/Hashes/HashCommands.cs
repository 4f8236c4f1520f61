using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>The commands on single fields of hashes.</summary>
internal static class HashCommands
{
    public static void Set(ref CommandContext context)
    {
        if (TrySet(ref context, out var added))
            context.Reply.Integer(added);
    }

    public static void MultiSet(ref CommandContext context)
    {
        if (TrySet(ref context, out _))
            context.Reply.Ok();
    }

    public static void SetIfAbsent(ref CommandContext context)
    {
        if (!Fit(ref context, 2, context.Count))
            return;
        var isSet = !context.Keyspace.Hashes.TryGet(context[1], context[2], out _);
        if (isSet)
            context.Keyspace.Hashes.Set(context[1], context[2], context[3]);
        context.Reply.Integer(isSet ? 1 : 0);
    }

    public static void Get(ref CommandContext context)
    {
        if (context.Keyspace.Hashes.TryGet(context[1], context[2], out var entry))
        {
            context.Lookups.Hits++;
            context.Reply.Bulk(entry.Value);
        }
        else
        {
            KeyCounting.Count(ref context);
            context.Reply.Null();
        }
    }

    public static void MultiGet(ref CommandContext context)
    {
        var meter = default(ReplyMeter);
        do
        {
            context.Reply.Array(context.Count - 2);
            for (var i = 2; i < context.Count; i++)
            {
                if (context.Keyspace.Hashes.TryGet(context[1], context[i], out var entry))
                    meter.Value(context.Reply, entry);
                else
                    context.Reply.Null();
            }
        }
        while (meter.Restart(context.Reply));
    }

    public static void Delete(ref CommandContext context)
    {
        var deleted = 0;
        for (var i = 2; i < context.Count; i++)
        {
            if (!context.Keyspace.Hashes.Delete(context[1], context[i]))
                continue;
            deleted++;
            if (context.Keyspace.TypeOf(context[1]) != KeyType.String)
                continue;
            // A string that lost to the hash must not reappear when the last field goes.
            context.Keyspace.Delete(context[1]);
            break;
        }
        context.Reply.Integer(deleted);
    }

    public static void Exists(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.Hashes.TryGet(context[1], context[2], out _) ? 1 : 0);

    public static void StringLength(ref CommandContext context) =>
        context.Reply.Integer(
            context.Keyspace.Hashes.TryGet(context[1], context[2], out var entry) ? entry.Length : 0);

    public static void Length(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.Hashes.Count(context[1]));

    public static void IncrementBy(ref CommandContext context)
    {
        if (!context.TryInteger(3, out var delta))
            return;
        var value = 0L;
        if (context.Keyspace.Hashes.TryGet(context[1], context[2], out var entry)
            && !AsciiInteger.TryParse(entry.Value, out value))
        {
            context.Reply.Error("ERR hash value is not an integer"u8);
            return;
        }
        if (!context.TryAdd(value, delta, out var sum))
            return;
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        SetKeepingDeadline(context.Keyspace.Hashes, context[1], context[2], digits[..AsciiInteger.Write(digits, sum)]);
        context.Reply.Integer(sum);
    }

    public static void IncrementByFloat(ref CommandContext context)
    {
        if (!ExtendedFloat.TryParse(context[3], out var delta))
        {
            context.Reply.Error(Errors.NotAFloat);
            return;
        }
        if (!delta.IsFinite)
        {
            context.Reply.Error("ERR value is NaN or Infinity"u8);
            return;
        }
        var value = default(ExtendedFloat);
        if (context.Keyspace.Hashes.TryGet(context[1], context[2], out var entry)
            && !ExtendedFloat.TryParse(entry.Value, out value))
        {
            context.Reply.Error("ERR hash value is not a float"u8);
            return;
        }
        if (!ExtendedFloat.TryAdd(value, delta, out var sum))
        {
            context.Reply.Error("ERR increment would produce NaN or Infinity"u8);
            return;
        }
        var printed = sum.Print();
        SetKeepingDeadline(context.Keyspace.Hashes, context[1], context[2], printed);
        context.Reply.Bulk(printed);
    }

    public static void SetKeepingDeadline(
        ICollections hashes, ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value)
    {
        var deadlineMs = hashes.DeadlineOf(key, field);
        if (!hashes.Set(key, field, value) && deadlineMs != 0)
            hashes.SetDeadline(key, field, deadlineMs);
    }

    private static bool TrySet(ref CommandContext context, out int added)
    {
        if (context.Count == 4)
            return TrySetOne(ref context, out added);
        added = 0;
        if (context.Count % 2 != 0)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return false;
        }
        if (!Fit(ref context, 2, context.Count))
            return false;
        WriteLimit.Check(context[1].Length, (context.Count - 2) / 2);
        added = SetSeveral(ref context);
        return true;
    }

    // Most calls have one field, which needs neither a loop nor the limit on repeated keys.
    private static bool TrySetOne(ref CommandContext context, out int added)
    {
        var field = context[2];
        var value = context[3];
        added = 0;
        if ((long)field.Length + value.Length > context.Limits.MaxValueBytes)
            return RefuseField(ref context, (long)field.Length + value.Length);
        if (context.Keyspace.Hashes.Set(context[1], field, value))
            added = 1;
        return true;
    }

    private static int SetSeveral(ref CommandContext context)
    {
        var (i, added) = (2, 0);
        using (var created = context.Keyspace.Hashes.Create(context[1], (context.Count - 2) / 2))
        {
            for (; i < context.Count && created?.TryAdd(context[i], context[i + 1]) == true; i += 2)
                added++;
        }
        for (var hash = context.Keyspace.Hashes.Open(context[1]); i < context.Count; i += 2)
        {
            if (hash.Set(context[i], context[i + 1]))
                added++;
        }
        return added;
    }

    // The parser has bounded each by itself, and two of that length are too much for one message between the nodes.
    public static bool Fit(ref CommandContext context, int first, int end)
    {
        for (var i = first; i < end; i += 2)
        {
            var bytes = (long)context[i].Length + context[i + 1].Length;
            if (bytes > context.Limits.MaxValueBytes)
                return RefuseField(ref context, bytes);
        }
        return true;
    }

    private static bool RefuseField(ref CommandContext context, long bytes)
    {
        context.ExceedLimit(RequestError.FieldTooLong(bytes, context.Limits).Message);
        return false;
    }
}
