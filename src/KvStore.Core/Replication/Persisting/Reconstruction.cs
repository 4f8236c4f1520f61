using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Persisting;

// A FolderRepair needs a donor that serves, and there is none if every folder is damaged. So while it waits, the node
// also tries to reconstruct the record at which recovery has stopped:
// 1. It parses the damaged record, and sends every peer three hashes of each entry (EntryPrint).
// 2. Each peer reads its own snapshot and log, in whatever state they are, and returns the entries that resemble one.
// 3. The node puts these copies into the record, alone and in combinations, until the record has the checksum in its
//    head (RecordCandidates).
// 4. RecordRepair writes the differing bytes back, and recovery goes on from that record.
//
// Only the checksum decides, so no peer is trusted. The node logs nothing that assumes a loss until it gives up. It
// does that once a donor serves, and either that donor suffices or no peer has helped.

/// <summary>
/// Reconstructs a damaged record from the peers' copies of its entries. The peers search their files, so none has to
/// serve. The result is the original byte for byte, and so no version, vector or vote changes.
/// </summary>
public sealed class Reconstruction
{
    /// <summary>Either side gives up after this long without a message. Releases up to 0.6.0 never answer.</summary>
    internal const long SilenceMs = 6_000;

    private const long RepeatMs = 2_000;

    /// <summary>Enough for a record of the smallest entries.</summary>
    private const int MaxRequestBytes = 2 * 1024 * 1024;

    // One for each process that has sent a status while this record waits.
    private readonly Dictionary<IncarnationId, AskedPeer> _peers = [];
    private readonly ReplicaContext _context;
    private readonly RecordCandidates _candidates;
    private readonly ValuesRequest _request;

    private Reconstruction(ReplicaContext context, DamagedRecord record, RecordCandidates candidates)
    {
        (_context, Record, _candidates) = (context, record, candidates);
        var prints = candidates.Prints(Math.Min(MaxRequestBytes, context.Settings.LongestMessageBytes));
        // The id is above those that other requests count up to.
        var id = (1L << 62) | record.Checksum;
        _request = new(context.Identity.Incarnation, id, ValuesRequest.OfDamagedRecord, [prints]);
    }

    /// <summary>The damaged record.</summary>
    public DamagedRecord Record { get; }

    /// <summary>Its original payload; null until that is found.</summary>
    public byte[]? Original { get; private set; }

    /// <summary>The delay between a peer's first status and the first request to it.</summary>
    public long DelayMs { get; set; }

    /// <summary>True while a peer that was heard may still send copies.</summary>
    public bool AwaitsPeer => _peers.Values.Any(peer => !peer.HasAnswered && _context.ElapsedMs < peer.SilentAtMs);

    /// <summary>Returns null if no copy of an entry can help, or if a peer may not know the request.</summary>
    internal static Reconstruction? Begin(ReplicaContext context, DamagedRecord record, FolderSurvey survey)
    {
        if (RecordCandidates.Of(record) is not { } candidates)
            return null;
        // A short snapshot names its protocol only in its one block.
        var protocol = Math.Max(survey.RequiredProtocol, candidates.RequiredProtocol);
        return Capability.Reconstruction.IsIn(protocol) ? new(context, record, candidates) : null;
    }

    /// <summary>Asks the sender of a status, or tries the copies in a reply.</summary>
    public void Hear(PeerMessage message)
    {
        if (message is ReplicaStatus status && status.Replica != _context.Identity.Incarnation)
            Ask(status.Replica);
        else if (message is ValuesReply reply && reply.Id == _request.Id)
            OnReply(reply);
    }

    private void Ask(IncarnationId replica)
    {
        var nowMs = _context.ElapsedMs;
        if (!_peers.TryGetValue(replica, out var peer))
            _peers[replica] = peer = new() { DueMs = nowMs + DelayMs, SilentAtMs = nowMs + DelayMs + SilenceMs };
        if (peer.HasAnswered || nowMs < peer.DueMs)
            return;
        peer.DueMs = nowMs + RepeatMs;
        _context.Outbox.SendWithoutData(replica, _request);
    }

    private void OnReply(ValuesReply reply)
    {
        if (!_peers.TryGetValue(reply.Replica, out var peer))
            return;
        peer.SilentAtMs = _context.ElapsedMs + SilenceMs;
        peer.HasAnswered |= reply.Answered > 0;
        if (reply.Count > 0)
            Original ??= _candidates.Try(reply.Records.Span);
    }

    private sealed class AskedPeer
    {
        public long DueMs { get; set; }

        public long SilentAtMs { get; set; }

        public bool HasAnswered { get; set; }
    }
}
