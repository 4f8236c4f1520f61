namespace KvStore.Core.Replication.AntiEntropy;

/// <summary>Tells the two sides of a sync session what has come for them.</summary>
internal sealed class Repairs(SyncDonor donor, SyncReceiver receiver, SyncScheduler scheduler)
{
    /// <summary>Takes in a message of anti-entropy.</summary>
    /// <exception cref="ArgumentException">It is none.</exception>
    public void Receive(PeerMessage message)
    {
        switch (message)
        {
            case DigestRequest request:
                donor.OnDigestRequest(request);
                break;
            case TransferRequest request:
                donor.OnTransferRequest(request);
                break;
            case DigestReply reply:
                receiver.OnDigestReply(reply);
                break;
            case TransferChunk chunk:
                receiver.OnTransferChunk(chunk);
                break;
            case TransferRefused refused:
                receiver.OnRefused(refused);
                break;
            case RepairInvite invite:
                scheduler.OnInvite(invite);
                break;
            default:
                throw new ArgumentException(
                    $"A replica does not know {message?.GetType().Name ?? "null"}.", nameof(message));
        }
    }
}
