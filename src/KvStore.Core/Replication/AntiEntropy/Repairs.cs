namespace KvStore.Core.Replication.AntiEntropy;

/// <summary>
/// Anti-entropy: compares the keyspace with a peer's and receives the differences. It serves loading, gaps that no
/// backlog reaches, and periodic repair.
/// </summary>
/// <remarks>
/// Invariants: a replica receives in one session at a time, and adopts the donor's vector only after a whole one.
/// </remarks>
internal sealed class Repairs
{
    private readonly SyncDonor _donor;

    public Repairs(ReplicaContext context, Peers peers, Contents contents, MutationStream stream)
    {
        _donor = new(context, peers.Registrations, peers, contents, stream.Origins, stream);
        Truncation = new(context, peers, contents, stream);
        Receiver = new(context, peers, contents, stream, new(context, contents, stream), Truncation);
        Scheduler = new(context, peers.Registrations, peers, contents, stream.Origins, Receiver);
    }

    public SyncReceiver Receiver { get; }

    public SyncScheduler Scheduler { get; }

    public Truncation Truncation { get; }

    /// <summary>Takes in a message of anti-entropy, and returns the session that it completes, if any.</summary>
    /// <exception cref="ArgumentException">It is none.</exception>
    public SyncSession? Receive(PeerMessage message)
    {
        Receiver.FollowRegistry();
        switch (message)
        {
            case DigestRequest request:
                _donor.OnDigestRequest(request);
                break;
            case TransferRequest request:
                _donor.OnTransferRequest(request);
                break;
            case DigestReply reply:
                Receiver.OnDigestReply(reply);
                break;
            case TransferChunk chunk:
                Receiver.OnTransferChunk(chunk);
                break;
            case TransferRefused refused:
                Receiver.OnRefused(refused);
                break;
            case RepairInvite invite:
                Scheduler.OnInvite(invite);
                break;
            default:
                throw new ArgumentException(
                    $"A replica does not know {message?.GetType().Name ?? "null"}.", nameof(message));
        }
        return Receiver.TakeCompleted();
    }
}
