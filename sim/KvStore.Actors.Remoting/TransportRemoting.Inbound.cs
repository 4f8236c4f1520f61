using System.Collections.Concurrent;
using KvStore.Actors.Event;

namespace KvStore.Actors.Remoting;

/// <summary>What arrives, on the threads of the connections: each message goes straight into a mailbox.</summary>
internal sealed partial class TransportRemoting : ITransportHandler
{
    private readonly LogGate _undeserializable;
    private readonly LogGate _strangers;
    private readonly LogGate _quarantined;
    private readonly LogGate _contradictions;

    // Nodes that could not be reached since they were last; one line each is enough.
    private readonly ConcurrentDictionary<Address, bool> _failing = new();
    private volatile PrefixResolver? _prefixResolver;

    /// <summary>
    /// Has <paramref name="resolve"/> resolve all recipients that begin with <paramref name="prefix"/>, from what
    /// follows it: for one actor that is addressed under many names, so that a frame needs no envelope.
    /// </summary>
    internal void ResolveBelow(string prefix, Func<string, ActorRefBase> resolve) =>
        _prefixResolver = new PrefixResolver(prefix, resolve);

    void ITransportHandler.OnFrame(PeerIdentity from, scoped in InboundFrame frame)
    {
        if (!_isRunning)
            return;
        var standing = _incarnations.StandingOf(from);
        if (standing == Incarnations.Standing.Dead
            || (standing == Incarnations.Standing.Stranger && frame.SerializerId != _serializerOfStrangers))
        {
            Drop(from, frame, standing);
            return;
        }
        object message;
        try
        {
            message = _system.Serialization.Deserialize(
                frame.Payload.ToArray(), frame.SerializerId, frame.Manifest.Text)
                ?? throw new InvalidMessageException("The serializer made null of it.");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Counters.AddUndeserializable();
            if (_undeserializable.TryPass(out var more))
            {
                _log.Error(
                    "A message from {0} for {1} was dropped: serializer {2}, manifest '{3}', {4} bytes: {5}{6}",
                    [
                        from.Address,
                        frame.Recipient,
                        frame.SerializerId,
                        frame.Manifest,
                        frame.Payload.Length,
                        e.Message,
                        more,
                    ]);
            }
            return;
        }
        if (standing == Incarnations.Standing.Quarantined && message is not IControlMessage)
            Drop(from, frame, standing);
        else if (Offence(from, message) is { } offence)
            Drop(from, frame, offence);
        else
            Deliver(TargetOf(frame.Recipient), message, SenderOf(frame.Sender));
    }

    string? ITransportHandler.Objection(PeerIdentity peer)
    {
        if (_incarnations.StandingOf(peer) != Incarnations.Standing.Dead)
            return null;
        Counters.AddQuarantinedConnection();
        return $"another node has taken the address {peer.Address}; the one with the uid {peer.Uid} counts as dead";
    }

    void ITransportHandler.OnConnected(PeerIdentity peer, Channel channel, bool inbound)
    {
        if (!_isRunning)
            return;
        _failing.TryRemove(peer.Address, out _);
        _log.Debug("{0} connection {1} {2}, uid {3}", channel, inbound ? "from" : "to", peer.Address, peer.Uid);
        if (!inbound)
        {
            if (_incarnations.OnAnswered(peer))
                _log.Info("{0} was restarted, its uid is {1} now", peer.Address, peer.Uid);
        }
        else if (_incarnations.OnCalled(peer) && _contradictions.TryPass(out _))
        {
            // Dialled anew, the node that is there says which one it is: now and then, or a caller could keep this node
            // from ever speaking to the other.
            AssociationWith(peer.Address).Disconnect("another incarnation has called from that address");
        }
    }

    void ITransportHandler.OnFailed(Address? remote, bool inbound, string reason)
    {
        if (!_isRunning)
            return;
        if (inbound)
        {
            if (_strangers.TryPass(out var more))
                _log.Warning(
                    "A connection from {0} was refused: {1}{2}", remote?.ToString() ?? "a stranger", reason, more);
        }
        else if (remote is not null && _failing.TryAdd(remote, true))
        {
            _log.Warning(
                "{0} cannot be reached, and is tried again as long as there is something to send: {1}", remote, reason);
        }
    }

    private void Drop(PeerIdentity from, scoped in InboundFrame frame, Incarnations.Standing standing) =>
        Drop(
            from,
            frame,
            standing == Incarnations.Standing.Stranger
                ? "no member is at that address"
                : "that incarnation is no longer in the cluster");

    private void Drop(PeerIdentity from, scoped in InboundFrame frame, string reason)
    {
        Counters.AddQuarantined();
        // A node that joins knows no member yet, and they may know it already.
        if (_incarnations.HasMembers && _quarantined.TryPass(out var more))
            _log.Warning(
                "A message from {0}, uid {1}, for {2} was dropped: {3}",
                from.Address,
                from.Uid,
                frame.Recipient,
                reason + more);
    }

    /// <summary>Why no other node may say that; null where it may be said.</summary>
    private string? Offence(PeerIdentity from, object message) => message switch
    {
        IControlMessage control when control.Speaker != from.Address => $"it is in the name of {control.Speaker}",
        PoisonPill or Kill or ActorSelectionMessage { Message: PoisonPill or Kill } when _isUntrusting =>
            "a node stops its actors itself (akka.remote.untrusted-mode)",
        _ => null,
    };

    private static void Deliver(IInternalActorRef target, object message, IActorRef? sender)
    {
        switch (message)
        {
            case ActorSelectionMessage selection:
                ActorSelection.Deliver(target, selection, sender);
                break;
            default:
                target.Tell(message, sender);
                break;
        }
    }

    private IInternalActorRef TargetOf(WireName recipient)
    {
        // A name without a uid may mean another actor once this one has stopped.
        if (recipient.Resolved is IInternalActorRef known and not LocalActorRef { Cell.IsTerminated: true })
            return known;
        var target = Resolve(recipient.Text);
        // Who is not there yet may be there for the next message; the reference of an ask is told one.
        recipient.Resolved = target is LocalActorRef or not EmptyLocalActorRef ? target : null;
        return target;
    }

    private IInternalActorRef Resolve(string text)
    {
        if (_prefixResolver is { } below && text.StartsWith(below.Prefix, StringComparison.Ordinal))
            return below.Resolve(text[below.Prefix.Length..]);
        var provider = _system.Provider.Impl;
        if (!ActorPath.TryParse(text, out var path))
            return provider.DeadLettersRef;
        // A message for another node is not passed on: this node is no relay.
        return (IInternalActorRef)(provider.IsOwn(path.Address)
            ? provider.ResolveActorRef(path)
            : provider.Missing(path));
    }

    private IActorRef? SenderOf(WireName? sender)
    {
        if (sender is null)
            return ActorRefs.NoSender;
        if (sender.Resolved is IActorRef known)
            return known;
        var resolved = _system.Serialization.DeserializeActorRef(sender.Text);
        sender.Resolved = resolved;
        return resolved;
    }

    private sealed record PrefixResolver(string Prefix, Func<string, ActorRefBase> Resolve);
}
