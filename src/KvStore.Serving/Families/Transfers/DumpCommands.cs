using KvStore.Commands.Execution;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Transfers;

/// <summary>DUMP and RESTORE: values as Redis exchanges them between servers.</summary>
internal static class DumpCommands
{
    private const int MaxFrequency = 255;

    /// <summary>Read from the disk, and in the reply.</summary>
    private const int CopiesOfString = 2;

    /// <summary>In a payload that grows by doubling, and in the reply.</summary>
    private const int CopiesOfCollection = 4;

    public static void Dump(ref CommandContext context)
    {
        if (context.Keyspace.TryGet(context[1], out var entry, out var type))
        {
            context.Reply.ThrowIfTooLong(entry.Length);
            context.Keyspace.Account.Charge((long)CopiesOfString * entry.Length);
            DumpString(context.Reply, entry);
            return;
        }
        if (type == KeyType.None)
        {
            context.Reply.Null();
            return;
        }
        context.Keyspace.TryMeasure(context[1], out var usage);
        context.Keyspace.Account.Charge(CopiesOfCollection * usage.Bytes);
        context.Table.Types.OfKey(context.Keyspace, context[1], type).Dump(context.Keyspace, context[1], context.Reply);
    }

    /// <summary><c>RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency]</c>.</summary>
    public static void Restore(ref CommandContext context)
    {
        if (!TryOptions(ref context, out var replaces, out var isAbsolute, out var use))
            return;
        if (!replaces && context.Keyspace.TypeOf(context[1]) != KeyType.None)
        {
            context.Reply.Error("BUSYKEY Target key name already exists."u8);
            return;
        }
        if (!context.TryInteger(2, out var timeToLive))
            return;
        if (timeToLive < 0)
        {
            context.Reply.Error("ERR Invalid TTL value, must be >= 0"u8);
            return;
        }
        if (!DumpPayload.IsSound(context[3]))
        {
            context.Reply.Error("ERR DUMP payload version or checksum are wrong"u8);
            return;
        }
        var budget =
            new DumpBudget(context[3].Length, context.Limits.MaxValueBytes, context.InitialLimits.MaxValueBytes)
            {
                Account = context.Keyspace.Account,
                DuplicatePolicy = context.Defaults.DuplicatePolicy,
            };
        var value = new DumpedValue(context[3], context.Table.Types, budget);
        if (!MayStore(ref context, value, budget))
            return;
        var baseMs = timeToLive == 0 || isAbsolute ? 0 : context.Replica.Data.Live.StartOf(timeToLive);
        // A sum beyond all time is negative, and has passed, as in Redis.
        var expiresAtMs = unchecked(timeToLive + baseMs);
        var hasExpired = timeToLive != 0 && expiresAtMs <= context.Keyspace.NowMs;
        if (hasExpired)
            context.Keyspace.Delete(context[1]);
        else if (value.Type == KeyType.String)
            context.Keyspace.SetCompact(context[1], value.Text, expiresAtMs);
        else
            context.Keyspace.Store(context[1], value.Type, value.Members, expiresAtMs, value.Deadlines);
        if (use.IsKnown && !hasExpired)
            context.Replica.Data.RestoreUse(new StorageKey(context.Session.Database, context[1]).ToArray(), use);
        context.Reply.Ok();
    }

    private static void DumpString(ReplyWriter reply, in StoredString value)
    {
        if (value.Length < Chunks.Bytes || reply.Format == ReplyFormat.Text)
        {
            reply.Bulk(DumpPayload.OfString(value.Value));
            return;
        }
        // In place, since a script may dump many long strings in one turn.
        var head = DumpPayload.Begin(DumpPayload.StringType);
        RdbText.WriteLength(head, value.Length);
        var payload = reply.BulkToFill(head.WrittenCount + value.Length + DumpPayload.FooterBytes);
        head.WrittenSpan.CopyTo(payload);
        value.CopyTo(offset: 0, payload.Slice(head.WrittenCount, value.Length));
        DumpPayload.FillFooter(payload);
    }

    private static bool MayStore(ref CommandContext context, scoped DumpedValue value, DumpBudget budget)
    {
        if (value.Unsupported is { } reason)
            context.ExceedLimit($"ERR Bad data format: {reason}");
        else if (budget.IsExceeded)
            context.ExceedLimit($"ERR the payload expands to more than {budget.MaxBytes} bytes; not applied");
        else if (budget.IsTooLong)
            context.ExceedLimit(Errors.StringTooLong);
        else if (!value.IsValid)
            context.Reply.Error("ERR Bad data format"u8);
        else if (value.Type == KeyType.Module
            && context.Table.Types.RefusalOfKind(value.Members[0].Name) is { } refusal)
            context.ExceedLimit(refusal);
        else
            return true;
        return false;
    }

    private static bool TryOptions(ref CommandContext context, out bool replaces, out bool isAbsolute, out PastUse use)
    {
        replaces = false;
        isAbsolute = false;
        use = default;
        var idleSeconds = -1L;
        var frequency = -1L;
        for (var i = 4; i < context.Count; i++)
        {
            var hasValue = i + 1 < context.Count;
            if (context.Is(i, "REPLACE"u8))
            {
                replaces = true;
            }
            else if (context.Is(i, "ABSTTL"u8))
            {
                isAbsolute = true;
            }
            else if (context.Is(i, "IDLETIME"u8) && hasValue && frequency < 0)
            {
                const string error = "ERR Invalid IDLETIME value, must be >= 0";
                if (!TryWithin(ref context, ++i, long.MaxValue, error, out idleSeconds))
                    return false;
            }
            else if (context.Is(i, "FREQ"u8) && hasValue && idleSeconds < 0)
            {
                const string error = "ERR Invalid FREQ value, must be >= 0 and <= 255";
                if (!TryWithin(ref context, ++i, MaxFrequency, error, out frequency))
                    return false;
            }
            else
            {
                context.Reply.Error(Errors.Syntax);
                return false;
            }
        }
        use = new(idleSeconds < 0 ? null : idleSeconds, frequency < 0 ? null : (byte)frequency);
        return true;
    }

    private static bool TryWithin(ref CommandContext context, int index, long max, string error, out long value)
    {
        if (!context.TryInteger(index, out value))
            return false;
        if (value >= 0 && value <= max)
            return true;
        context.Reply.Error(error);
        return false;
    }
}
