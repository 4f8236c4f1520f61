namespace KvStore.Actors;

/// <summary>The actors that watch this one, and those that it watches. All of them live in this system.</summary>
internal sealed partial class ActorCell
{
    private HashSet<IActorRef>? _watching;

    // Stopped actors whose Terminated is in the mailbox: an Unwatch in between drops it.
    private HashSet<IActorRef>? _terminatedQueued;
    private List<IInternalActorRef>? _watchers;

    public IActorRef Watch(IActorRef subject)
    {
        var watchee = (IInternalActorRef)subject;
        if (!watchee.IsLocal)
            throw new NotSupportedException(
                $"{subject} is an actor of another node, and only the own node's can be watched.");
        if (watchee.Equals(_self))
            return subject;
        _watching ??= [];
        if (!_watching.Add(watchee))
            return subject;
        _terminatedQueued?.Remove(watchee);
        watchee.SendSystemMessage(new Watch(watchee, _self));
        return subject;
    }

    public IActorRef Unwatch(IActorRef subject)
    {
        var watchee = (IInternalActorRef)subject;
        if (_watching is not null && _watching.Remove(watchee))
            watchee.SendSystemMessage(new Unwatch(watchee, _self));
        _terminatedQueued?.Remove(watchee);
        return subject;
    }

    private void UnwatchAll()
    {
        if (_watching is null)
            return;
        foreach (var watchee in _watching)
            ((IInternalActorRef)watchee).SendSystemMessage(new Unwatch((IInternalActorRef)watchee, _self));
        _watching = null;
        _terminatedQueued = null;
    }

    private void AddWatcher(IInternalActorRef watcher)
    {
        _watchers ??= [];
        if (!_watchers.Contains(watcher))
            _watchers.Add(watcher);
    }

    private void RemoveWatcher(IInternalActorRef watcher) => _watchers?.Remove(watcher);

    private void TellWatchers()
    {
        if (_watchers is null)
            return;
        foreach (var watcher in _watchers)
        {
            // The supervisor was told already.
            if (!watcher.Equals(ParentRef))
                watcher.SendSystemMessage(new DeathWatchNotification(_self, existenceConfirmed: true));
        }
        _watchers = null;
    }

    private void OnDeath(DeathWatchNotification died)
    {
        if (_watching is not null && _watching.Remove(died.Actor) && _waiting != Waiting.ToTerminate)
        {
            _terminatedQueued ??= [];
            _terminatedQueued.Add(died.Actor);
            Mailbox.Post(new Terminated(died.Actor, died.ExistenceConfirmed, addressTerminated: false), died.Actor);
        }
        OnChildGone(died.Actor);
    }

    private void OnTerminatedQueued(Terminated terminated)
    {
        if (_terminatedQueued is not null && _terminatedQueued.Remove(terminated.ActorRef))
            ReceiveMessage(terminated);
    }
}
