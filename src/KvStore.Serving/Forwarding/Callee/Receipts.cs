using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Callee;

// A forwarded write runs once, even if its leader fails before it answers. This is RIFL (Lee and others, 2015). The
// leader's mutations carry a receipt with the request's number and replies, and the caller repeats the request at the
// next leader (Repeats). That one reads the receipts from its backlog, and answers from them or else runs the request.
//
// It can tell that a request has not run only if it has all mutations that could contain it. Consensus ensures that for
// a round. At level leader it takes the old leader's boundary (Boundaries), or an orderly handover.
//
// An entry of consensus ends with the receipts of its requests (DraftRunner). At level leader a request may take
// several turns and messages, and each message that has its writes has a receipt with the replies since the last
// (ReceiptWriter). The commands without a reply have not run, and go back to the caller.

/// <summary>Names a connection in the whole cluster.</summary>
/// <param name="Caller">Its node's process.</param>
/// <param name="Number">Its number there.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ClientId(IncarnationId Caller, long Number);

/// <summary>What a receipt has.</summary>
[Flags]
internal enum ReceiptFlags : byte
{
    /// <summary>The request has written, but its replies were too large to keep, or are not known yet.</summary>
    None = 0,

    /// <summary>It has the replies of all commands that have written so far.</summary>
    HasReplies = 1,

    /// <summary>The replies of the request's earlier receipts come first.</summary>
    Continues = 2,
}

/// <summary>
/// The last request of each connection that one origin's recent mutations have run.
/// <code>receipts = { caller 8, client 8, request 8, flags 1, [replies block] }</code>
/// </summary>
internal sealed class Receipts
{
    /// <summary>The size of a receipt without replies.</summary>
    public const int HeadBytes = 29;

    /// <summary>A request with larger replies gets TIMEOUT if its leader fails before it has answered.</summary>
    public const int MaxReplyBytes = 1024 * 1024;

    /// <summary>The oldest are dropped beyond this.</summary>
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The memory of a receipt in the table, roughly.</summary>
    private const int TableBytes = 96;

    private readonly Dictionary<ClientId, Receipt> _last = [];
    private long _bytes;

    // Each client's last request is known if it has run after this number.
    private long _completeAfter;

    /// <summary>Reads the receipts of an origin.</summary>
    /// <param name="recent">Its latest messages, oldest first and without a gap.</param>
    /// <param name="last">Its last number.</param>
    public Receipts(List<Mutations> recent, long last)
    {
        _completeAfter = recent.Count > 0 ? recent[0].First - 1 : last;
        recent.ForEach(Read);
    }

    public static void Write(ByteWriter to, in Request request, ReceiptFlags flags, ReadOnlySpan<byte> replies)
    {
        to.Incarnation(request.Client.Caller);
        to.Int64(request.Client.Number);
        to.Int64(request.Number);
        to.Byte((byte)flags);
        if (flags.HasFlag(ReceiptFlags.HasReplies))
            to.Block(replies);
    }

    /// <summary>Gives a session the replies with which its request has run before.</summary>
    /// <returns>How that request ends; null if it has not run.</returns>
    public RunOutcome? Recall(RemoteSession session)
    {
        var request = session.Request!.Value;
        var hasRun = _last.TryGetValue(request.Client, out var receipt) && receipt.Request >= request.Number;
        var receiptMayBeGone = request.IsRepeat && request.Since < _completeAfter;
        if (!hasRun && !receiptMayBeGone)
            return null;
        var isKnown = hasRun && receipt.Request == request.Number;
        if (isKnown)
            session.Replay(receipt.Replies);
        if (isKnown && receipt.IsWhole)
            return RunOutcome.Ran;
        session.FailRest(Errors.LeaderLost);
        return RunOutcome.Failed;
    }

    /// <summary>Notes the requests of the origin's next message.</summary>
    public void Read(Mutations message)
    {
        for (var records = message.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, message.Origin);
            // Definitions, decisions on the registry and resumable sessions have no caller.
            var isOfOthers = DefinitionRecord.Begins(record.Value) || SessionReceipt.Begins(record.Value);
            if (record.Kind == RecordKind.Receipt && !isOfOthers)
                Read(record.Value, message.Last);
        }

        if (_bytes > MaxBytes)
            DropOldest();
    }

    private void Read(ReadOnlySpan<byte> receipts, long number)
    {
        try
        {
            for (var from = ByteReader.OfSpan(receipts, "receipt"); !from.IsEmpty;)
            {
                var (client, request) = (new ClientId(from.Incarnation(), from.Number()), from.Number());
                var flags = (ReceiptFlags)from.Byte();
                var hasReplies = flags.HasFlag(ReceiptFlags.HasReplies);
                var replies = hasReplies ? from.Take(from.Count(itemBytes: 1)).ToArray() : [];
                var receipt = new Receipt(request, replies, hasReplies, number);
                Keep(client, flags.HasFlag(ReceiptFlags.Continues) ? Join(client, receipt) : receipt);
            }
        }
        catch (FormatException)
        {
            _completeAfter = number;
        }
    }

    private Receipt Join(ClientId client, Receipt next)
    {
        // Without the first replies, the later ones would go to the wrong commands.
        if (_last.GetValueOrDefault(client) is not { Replies.Length: > 0 } earlier || earlier.Request != next.Request)
            return next with { Replies = [], IsWhole = false };
        return next with { Replies = [.. earlier.Replies, .. next.Replies] };
    }

    private void Keep(ClientId client, Receipt receipt)
    {
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_last, client, out var exists);
        _bytes += SizeOf(receipt) - (exists ? SizeOf(last) : 0);
        last = receipt;
    }

    private void DropOldest()
    {
        foreach (var (client, receipt) in _last.OrderBy(static known => known.Value.Number).ToList())
        {
            if (_bytes <= MaxBytes / 2)
                return;
            _last.Remove(client);
            (_bytes, _completeAfter) = (_bytes - SizeOf(receipt), Math.Max(_completeAfter, receipt.Number));
        }
    }

    private static long SizeOf(Receipt receipt) => TableBytes + receipt.Replies.Length;

    /// <summary>A client's last request.</summary>
    /// <param name="Request">The request's number.</param>
    /// <param name="Replies">The replies to its first commands.</param>
    /// <param name="IsWhole">False if a later command has written too.</param>
    /// <param name="Number">The last number of its message.</param>
    private readonly record struct Receipt(long Request, byte[] Replies, bool IsWhole, long Number);
}
