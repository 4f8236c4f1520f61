using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Resuming;

/// <summary>
/// KVRESUME. The leader binds the session and answers with what has run, and the client's node takes that answer.
/// <code>answer = ticket 8 (0 if the session is unknown), count 4, entries of a ReplyJournal</code>
/// </summary>
internal static class Resumption
{
    /// <summary>No client has more unanswered commands, and no answer more entries.</summary>
    private const long MaxCommands = 1 << 20;

    /// <summary>Runs on the leader.</summary>
    public static void Resume(ref CommandContext context)
    {
        if (!TryReadRange(in context, out var first, out var count, out _))
            return;
        var (id, receipts) = (IdOf(in context), context.Replica.Writes.Receipts);
        var kept = receipts.Find(id);
        if (kept is not null && (count == 0 || kept.Acknowledged > first || kept.End > first + count))
        {
            context.Reply.Error("ERR the session has gone on beyond these commands; begin one with a new id"u8);
            return;
        }
        if (kept is null && count > 0 && receipts.AreComing)
        {
            context.Reply.Error("TRYAGAIN the leader is fetching the sessions that it has missed"u8);
            return;
        }
        var binding = count == 0 || kept is not null
            ? context.Bindings.Bind(id, first, Math.Max(first, kept?.End ?? 0), context.Session)
            : null;
        if (binding is null)
        {
            context.Bindings.Revoke(id);
            // As with a binding's first receipt, the reply waits for a majority to confirm this leader.
            receipts.Add(new SessionReceipt(Session: 0, Acknowledged: 0, First: 0, Count: 0), []);
        }
        var answer = new ByteWriter();
        answer.UInt64(binding?.Ticket ?? 0);
        WriteKept(answer, kept, first);
        if (context.Session.Remote is null)
            Take(answer.Bytes, binding, in context);
        else
            context.Reply.Bulk(answer.Bytes);
    }

    /// <summary>Numbers the connection's commands from now on, and replies how many may have run.</summary>
    public static void Take(ReadOnlySpan<byte> answer, Binding? binding, ref readonly CommandContext context)
    {
        TryReadRange(in context, out var first, out var count, out var waitedMs);
        var from = ByteReader.OfSpan(answer, "answer to KVRESUME");
        var (ticket, kept) = (from.UInt64(), from.Int32());
        context.Session.Numbering = new(context.Session, IdOf(in context), ticket, binding, firstToRun: first + kept)
        {
            Number = first,
            Replay = count == 0 ? null : new(from.Take(from.Remaining).ToArray(), count, isKnown: ticket != 0)
            {
                WaitedMs = waitedMs,
            },
        };
        context.Reply.Integer(ticket == 0 ? count : kept);
    }

    /// <summary>KVACK that no batch has consumed.</summary>
    public static void Acknowledge(ref CommandContext context) =>
        context.Reply.Error("ERR KVACK needs a session, and a number; -1 must follow the last reply"u8);

    /// <summary>KVMARKS.</summary>
    public static void Mark(ref CommandContext context)
    {
        context.Session.EarlierMarks = context[1].ToArray();
        context.Reply.Ok();
    }

    private static bool TryReadRange(
        ref readonly CommandContext context, out long first, out long count, out long waitedMs)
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
        return (first is >= 0 and < long.MaxValue / 2 && count is > 0 and <= MaxCommands && waitedMs >= 0)
            || context.Refuse(Errors.NotAnInteger);
    }

    // It includes the user, so that nobody can read or take over another's session.
    private static UInt128 IdOf(ref readonly CommandContext context)
    {
        byte[] name = [.. SHA256.HashData(context[1]), .. Encoding.UTF8.GetBytes(context.Session.User.Name)];
        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(name));
    }

    private static void WriteKept(ByteWriter to, KeptSession? kept, long first)
    {
        var (next, end) = (first, Math.Max(first, kept?.End ?? 0));
        to.Int32((int)(end - first));
        foreach (var (start, count, replies) in kept?.Receipts.OrderBy(static receipt => receipt.First).ToList() ?? [])
        {
            WriteLost(start);
            ReadOnlySpan<byte> rest = replies;
            for (var number = start; number < Math.Min(next, start + count); number++)
                ReplyJournal.Read(ref rest, out _);
            to.Rest(rest);
            next = Math.Max(next, start + count);
        }
        WriteLost(end);

        void WriteLost(long until)
        {
            for (; next < until; next++)
                to.Int32((int)KeptAs.Lost);
        }
    }
}
