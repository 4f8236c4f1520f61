using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Node.Polling;

namespace KvStore.Node.Log;

/// <summary>Runs the <see cref="CopySearches"/> for damaged peers, one step in each of the store's rounds.</summary>
internal sealed class CopySearchSteps(CopySearches searches, IActorRef store)
{
    private bool _isQueued;

    public bool IsBusy => searches.IsBusy;

    public void Hear(PeerMessage message)
    {
        searches.Hear(message);
        QueueNext();
    }

    /// <summary>Handles a <see cref="CopySearchStep"/>.</summary>
    public void OnStep()
    {
        _isQueued = false;
        searches.Step(StartupRecovery.StepBytes);
        QueueNext();
    }

    public void Stop() => searches.Dispose();

    private void QueueNext()
    {
        if (_isQueued || !searches.IsBusy)
            return;
        _isQueued = true;
        new Reminder(store, CopySearchStep.Instance).TellAtEndOfRound();
    }
}
