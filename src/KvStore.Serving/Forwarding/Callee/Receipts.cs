using System.Runtime.InteropServices;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>Names a connection in the whole cluster.</summary>
/// <param name="Caller">Its node's process.</param>
/// <param name="Number">Its number there.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ClientId(IncarnationId Caller, long Number);

/// <summary>A connection's last committed request.</summary>
/// <param name="Request">The request's number.</param>
/// <param name="Replies">Its replies; null if they were too large to keep.</param>
/// <param name="Entry">The last number of its entry.</param>
internal readonly record struct Receipt(long Request, ReadOnlyMemory<byte>? Replies, long Entry);

/// <summary>
/// The requests that recent entries have committed, so that a repeated one gets its first replies and does not run
/// again. Each entry ends with the receipts of its own requests. A new leader reads them from its backlog.
/// <code>receipts = { caller 8, client 8, request 8, has-replies 1, [replies block] }</code>
/// </summary>
internal sealed class Receipts(Sequencer sequencer)
{
    /// <summary>The size of a receipt without replies.</summary>
    public const int HeadBytes = 29;

    /// <summary>A request with larger replies gets TIMEOUT if its leader fails before it has answered.</summary>
    private const int MaxReplyBytes = 1024 * 1024;

    /// <summary>The oldest are dropped beyond this.</summary>
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The memory of a receipt in the table, roughly.</summary>
    private const int TableBytes = 96;

    private readonly Dictionary<ClientId, Receipt> _last = [];
    private readonly ByteWriter _draft = new();
    private VersionStamp _term;
    private long _bytes;

    /// <summary>Each client's last request is known if it was committed after this number.</summary>
    public long CompleteAfter { get; private set; }

    /// <summary>The receipts of the open draft.</summary>
    public ReadOnlySpan<byte> Drafted => _draft.Bytes;

    public Receipt? Find(ClientId client) => _last.TryGetValue(client, out var receipt) ? receipt : null;

    /// <summary>Begins a draft. In a new term, other leaders' entries are read first.</summary>
    public void Begin()
    {
        _draft.CutTo(0);
        if (_term == sequencer.Term)
            return;
        var entries = sequencer.RecentEntries();
        _last.Clear();
        (_term, _bytes) = (sequencer.Term, 0);
        CompleteAfter = entries.Count > 0 ? entries[0].First - 1 : sequencer.Committed;
        entries.ForEach(Read);
    }

    /// <summary>Adds a request to the draft's receipts.</summary>
    /// <param name="client">Its connection.</param>
    /// <param name="request">Its number.</param>
    /// <param name="replies">Its replies.</param>
    /// <param name="roomBytes">The most that the replies may take.</param>
    public void Add(ClientId client, long request, ReadOnlySpan<byte> replies, int roomBytes)
    {
        var fits = replies.Length <= Math.Min(MaxReplyBytes, roomBytes);
        _draft.Incarnation(client.Caller);
        _draft.Int64(client.Number);
        _draft.Int64(request);
        _draft.Flag(fits);
        if (fits)
            _draft.Block(replies);
    }

    /// <summary>Notes the requests of a committed entry.</summary>
    public void Read(Mutations entry)
    {
        if (RegistryDecision.Read(entry) is not null)
            return;
        var record = default(EntryRecord);
        for (var records = entry.Records.Span; !records.IsEmpty;)
            record = EntryRecord.Read(ref records, entry.Origin);
        try
        {
            for (var from = ByteReader.OfSpan(record.Kind == RecordKind.Receipt ? record.Value : [], "receipt");
                !from.IsEmpty;)
            {
                var (client, request) = (new ClientId(from.Incarnation(), from.Number()), from.Number());
                var replies = from.Flag() ? from.Take(from.Count(itemBytes: 1)).ToArray() : null;
                Keep(client, new Receipt(request, replies is null ? null : (ReadOnlyMemory<byte>?)replies, entry.Last));
            }
        }
        catch (FormatException)
        {
            CompleteAfter = entry.Last;
        }

        if (_bytes > MaxBytes)
            DropOldest();
    }

    private void Keep(ClientId client, Receipt receipt)
    {
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_last, client, out var exists);
        _bytes += SizeOf(receipt) - (exists ? SizeOf(last) : 0);
        last = receipt;
    }

    private void DropOldest()
    {
        foreach (var (client, receipt) in _last.OrderBy(static known => known.Value.Entry).ToList())
        {
            if (_bytes <= MaxBytes / 2)
                return;
            _last.Remove(client);
            (_bytes, CompleteAfter) = (_bytes - SizeOf(receipt), Math.Max(CompleteAfter, receipt.Entry));
        }
    }

    private static long SizeOf(Receipt receipt) => TableBytes + (receipt.Replies?.Length ?? 0);
}
