using System.Diagnostics.CodeAnalysis;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Messaging;
using KvStore.Commands.Sessions;
using KvStore.Node.Clients;
using KvStore.Node.Shards;

namespace KvStore.Node.PubSub;

/// <summary>
/// Holds the batches that publish while the message window is full. They share it as writers share the write window.
/// Used on the store's turn.
/// </summary>
internal sealed class Publishers(PeerLinks links, Subscriptions subscriptions, WriterQueue queue)
{
    /// <inheritdoc cref="Subscriptions.PublishedBytes"/>
    public long PublishedBytes => subscriptions.PublishedBytes;

    /// <summary>Holds a batch if it must wait.</summary>
    public bool TryHold(ClientBatch batch) => links.IsWindowFull && TryQueue(batch);

    /// <summary>Takes out the next batch for which the window has room.</summary>
    public bool TryTake([NotNullWhen(true)] out ClientBatch? batch)
    {
        batch = null;
        if (links.IsWindowFull || !queue.TryTake(out batch))
            return false;
        batch.HasTurnToPublish = true;
        return true;
    }

    // Only the past tells whether a script or a transaction publishes.
    private static bool MayPublish(ClientBatch batch)
    {
        for (var at = batch.Commands.Next; at < batch.Commands.Count; at++)
        {
            if (batch.Commands[at].Command is CommandSpec spec
                && (spec.Name is "publish" or "spublish" || (spec.ExecutesOthers && batch.HasPublished)))
                return true;
        }
        return false;
    }

    private bool TryQueue(ClientBatch batch)
    {
        if (batch.Session is not { Waiting: null or BatchYield { IsOver: true }, Closing: false }
            || batch.HasTurnToPublish || !MayPublish(batch) || !queue.TryHold(batch))
            return false;
        batch.Session.SlowedBy = SlowReason.Messages;
        return true;
    }
}
