using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <content>Gives up the plain commands that a leader does not answer, so that they run again at level one.</content>
internal sealed partial class OutgoingLink
{
    // The writes whose sessions are closed, but which the callee may still run.
    private readonly List<SessionHandle> _givenUp = [];

    /// <summary>Gives up the requests that can do without the leader. A write ends once it cannot run.</summary>
    public void GiveUpOptional()
    {
        // A repeat names only the former leader, so no later one could tell that it has run here.
        var optional = _handles.Values.Where(static h => h is { Outcome: null, IsOptional: true, Repeats: 0 });
        foreach (var handle in optional.ToList())
        {
            Close(handle);
            handle.Client.OnSessionLost(handle);
            if (handle is { Unrepeatable: > 0, Replies.Count: 0 })
            {
                _givenUp.Add(handle);
                link.SetBarrier();
            }
            else
            {
                Finish(handle, RunOutcome.Lost);
            }
        }
    }

    /// <summary>Ends the writes that were given up, once the link has passed its barrier.</summary>
    public void EndGivenUp()
    {
        if (_givenUp.Count > 0 && link.HasPassedBarrier)
            LoseGivenUp();
    }

    private void LoseGivenUp()
    {
        foreach (var handle in _givenUp.Where(static handle => handle.Outcome is null))
            Finish(handle, RunOutcome.Lost);
        _givenUp.Clear();
    }
}
