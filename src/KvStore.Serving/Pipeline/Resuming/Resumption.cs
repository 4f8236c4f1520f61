using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Resuming;

/// <summary>A leader's answer to its part of KVRESUME.</summary>
/// <param name="Ticket">Names the binding; 0 if it does not know the session.</param>
/// <param name="Members">As its receipts name them from now on.</param>
/// <param name="LostEnd">The entries of commands before this one may be missing.</param>
/// <param name="End">No command from this one on has written in its group.</param>
/// <param name="Entries">Those of a <see cref="ReplyJournal"/>.</param>
internal sealed record GroupAnswer(
    ulong Ticket, SessionMembers Members, long LostEnd, long End, ReadOnlyMemory<byte> Entries)
{
    public static GroupAnswer Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "answer to KVRESUME");
        return new(from.UInt64(), SessionMembers.Read(from.Block().Span), from.Int64(), from.Int64(), from.Rest());
    }

    public static void Write(ByteWriter to, ulong ticket, SessionMembers members, KeptSession? kept)
    {
        to.UInt64(ticket);
        to.Block(members.ToBytes());
        to.Int64(kept?.FindLostEnd() ?? 0);
        to.Int64(kept?.End ?? 0);
        var receipts = kept?.Receipts.DistinctBy(static receipt => receipt.Serial) ?? [];
        foreach (var receipt in receipts.OrderBy(static receipt => receipt.Serial))
            to.Rest(receipt.Replies);
    }
}

/// <summary>
/// A leader's part of KVRESUME, which the client's node sends: it binds the session, and answers with what has run.
/// <code>KVRESUME id first count may-begin members</code>
/// </summary>
internal static class Resumption
{
    public static RequestArguments PartOf(
        ref readonly CommandContext context, long first, long count, bool mayBegin, SessionMembers members)
    {
        var arguments = new ArgumentList();
        arguments.Add(context[0]);
        arguments.Add(context[1]);
        foreach (var number in (ReadOnlySpan<long>)[first, count, Convert.ToInt64(mayBegin)])
            arguments.Add(Encoding.ASCII.GetBytes($"{number}"));
        arguments.Add(members.ToBytes());
        return arguments.Take(0, arguments.Count);
    }

    public static void Resume(ref CommandContext context)
    {
        if (context.Count != 6)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        if (context.TryInteger(2, out var first) && context.TryInteger(3, out var count))
            Resume(first, count, mayBegin: context[4] is [(byte)'1'], ref context);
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

    /// <summary>It includes the user, so that nobody can read or take over another's session.</summary>
    public static UInt128 IdOf(ref readonly CommandContext context)
    {
        byte[] name = [.. SHA256.HashData(context[1]), .. Encoding.UTF8.GetBytes(context.Session.User.Name)];
        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(name));
    }

    private static void Resume(long first, long count, bool mayBegin, ref CommandContext context)
    {
        var (id, receipts) = (IdOf(in context), context.Replica.Writes.Receipts);
        var kept = receipts.Find(id);
        if (kept is not null && (count == 0 || kept.Acknowledged > first || kept.End > first + count))
        {
            context.Reply.Error("ERR the session has gone on beyond these commands; begin one with a new id"u8);
            return;
        }
        if (kept is null && !mayBegin && receipts.AreComing)
        {
            context.Reply.Error("TRYAGAIN the leader is fetching the sessions that it has missed"u8);
            return;
        }
        var (ticket, members) = (0UL, SessionMembers.None);
        if (mayBegin || kept is not null)
        {
            members = SessionMembers.Read(kept is null ? [] : kept.Members.Span).With(SessionMembers.Read(context[5]));
            ticket = context.Bindings.Bind(id, first, members, kept, context.Session).Ticket;
        }
        else
        {
            context.Bindings.Revoke(id);
            // As with a binding's first receipt, the reply waits for a majority to confirm this leader.
            receipts.Add(default, [], []);
        }
        var answer = new ByteWriter();
        GroupAnswer.Write(answer, ticket, members, kept);
        context.Reply.Bulk(answer.Bytes);
    }
}
