using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Leading;

/// <summary>
/// The leader's side of forwarding. A request waits until this replica leads and has applied what its gateway had. Its
/// outcome, a refusal too, is stored until the gateway has finished with it, so a repeated request never runs again.
/// </summary>
internal sealed partial class IncomingRequests(
    ReplicaContext context, Registrations registrations, Peers peers, Election election, Causality causality)
{
    /// <summary>A gateway's requests beyond this many are ignored. It repeats them.</summary>
    private const int MaxRequestsPerGateway = 256 * 1024;

    /// <summary>No request runs while a gateway has this many bytes of replies to fetch.</summary>
    private const long MaxReplyBytesPerGateway = 64 * 1024 * 1024;

    /// <summary>Likewise for the payloads that wait to run.</summary>
    private const long MaxWaitingBytesPerGateway = 64 * 1024 * 1024;

    /// <summary>What a reply takes in a message beside its bytes.</summary>
    private const int ReplyOverheadBytes = 20;

    private readonly Dictionary<IncarnationId, GatewayRequests> _gateways = [];
    private int _waiting;

    public bool NeedsFlush { get; private set; }

    public bool HasWaiting => _waiting > 0;

    public void OnRequests(ForwardRequests message)
    {
        if (message.Leader != context.Identity.Incarnation || peers.Find(message.Gateway) is null)
            return;
        if (!_gateways.TryGetValue(message.Gateway, out var gateway))
            _gateways.Add(message.Gateway, gateway = new GatewayRequests());
        gateway.ForgetBelow(message.Floor);
        foreach (var request in message.Requests)
        {
            if (gateway.Known.TryGetValue(request.Id, out var known))
            {
                OnRepeated(gateway, known, request);
            }
            else if (request.Step == ForwardStep.Release)
            {
                continue;
            }
            else if (request.Step != ForwardStep.Run && request.Id < gateway.Floor)
            {
                QueueNotice(gateway, request.Id, ForwardOutcome.Unknown, default);
            }
            else if (request.Id >= gateway.Floor
                && request.ReplyOffset == 0
                && gateway.Known.Count < MaxRequestsPerGateway
                && gateway.WaitingBytes < MaxWaitingBytesPerGateway)
            {
                gateway.Add(new IncomingRequest(message.Gateway, request, message.Position, election.RunningMs)
                {
                    IsWithdrawn = request.Step != ForwardStep.Run,
                });
                _waiting++;
            }
        }
    }

    /// <summary>Takes the next request that may run now. The caller must <see cref="Complete"/> it.</summary>
    public bool TryTake([NotNullWhen(true)] out IncomingRequest? request)
    {
        request = null;
        if (_waiting == 0 || !election.IsLeading)
            return false;
        foreach (var gateway in _gateways.Values)
        {
            while (gateway.Waiting.TryPeek(out var next, out _) && (next.IsForgotten || MayRun(gateway, next)))
            {
                Dequeue(gateway);
                if (next.IsForgotten)
                    continue;
                if (next.IsWithdrawn || next.Payload.IsEmpty)
                {
                    Complete(next, next.IsWithdrawn ? ForwardOutcome.NotApplied : ForwardOutcome.Answered, default);
                    continue;
                }
                context.Counters.ForwardsRun++;
                request = next;
                return true;
            }
        }
        return false;
    }

    /// <summary>Has a request that was taken, and has not run, wait for its turn again.</summary>
    public void PutBack(IncomingRequest request)
    {
        if (request.IsForgotten)
            return;
        var gateway = _gateways[request.Gateway];
        gateway.Waiting.Enqueue(request, request.Id);
        gateway.WaitingBytes += request.Payload.Length;
        _waiting++;
        Settle();
    }

    public void Reserve(IncomingRequest request, int replyBytes)
    {
        request.Drop = null;
        if (request.IsForgotten)
            return;
        _gateways[request.Gateway].ReplyBytes += replyBytes - request.ReservedBytes;
        request.ReservedBytes = replyBytes;
    }

    public void Complete(IncomingRequest request, ForwardOutcome outcome, ReadOnlyMemory<byte> reply)
    {
        if (request.IsForgotten)
            return;
        var gateway = _gateways[request.Gateway];
        (request.Outcome, request.Reply, request.Payload) = (outcome, reply, default);
        Reserve(request, reply.Length);
        QueueReply(gateway, request, offset: 0);
    }

    /// <summary>
    /// Sends the waiting requests back unless this replica claims the role. Called after every input.
    /// </summary>
    public void Settle()
    {
        if ((_waiting == 0 && !_hasParked) || election.IsClaiming)
            return;
        _hasParked = false;
        foreach (var gateway in _gateways.Values)
        {
            foreach (var request in gateway.Parked.Values)
                Drop(request, ForwardOutcome.Moved);
            while (gateway.Waiting.Count > 0)
                Complete(Dequeue(gateway), ForwardOutcome.Moved, default);
        }
    }

    /// <summary>
    /// Fetches overdue mutations, refuses requests that have waited too long, and forgets lost gateways.
    /// </summary>
    public void Tick()
    {
        foreach (var (id, gateway) in _gateways)
        {
            while (gateway.Waiting.TryPeek(out var first, out _)
                && election.RunningMs - first.SinceMs >= context.Settings.ForwardTimeoutMs)
                Complete(Dequeue(gateway), ForwardOutcome.NotApplied, default);
            if (gateway.Waiting.TryPeek(out var next, out _)
                && election.RunningMs > next.SinceMs + context.Settings.OverdueMs)
                causality.Fetch(next.Position);
            var isLost = peers.Find(id) is null;
            ExpireLeases(gateway, isLost);
            if (!isLost)
                continue;
            // The floor stays for as long as the gateway may return and repeat a request.
            gateway.ForgetBelow(gateway.NextId);
            if (registrations.IsGone(id) && gateway.Waiting.Count == 0 && gateway.Parked.Count == 0)
                _gateways.Remove(id);
        }
    }

    /// <summary>Sends the replies. The mutations of their commands must be published first.</summary>
    public void Flush()
    {
        if (!NeedsFlush)
            return;
        NeedsFlush = false;
        var position = causality.Position();
        foreach (var (id, gateway) in _gateways)
        {
            var (first, bytes) = (0, 0L);
            for (var i = 0; i < gateway.Unsent.Count; i++)
            {
                bytes += gateway.Unsent[i].Bytes.Length + ReplyOverheadBytes;
                if (bytes < context.Settings.MessageBytes && i < gateway.Unsent.Count - 1)
                    continue;
                var replies = gateway.Unsent.GetRange(first, i + 1 - first);
                context.Outbox.SendAtOnce(
                    id, new ForwardReplies(context.Identity.Incarnation, id, position, replies));
                (first, bytes) = (i + 1, 0);
            }
            gateway.Unsent.Clear();
        }
    }

    private bool MayRun(GatewayRequests gateway, IncomingRequest request)
    {
        // The requests of one message share their position.
        if (!ReferenceEquals(gateway.Covered, request.Position) && !causality.Covers(request.Position))
            return false;
        gateway.Covered = request.Position;
        // The oldest request must run, because the stored replies are freed only after it.
        return gateway.ReplyBytes < MaxReplyBytesPerGateway || request.Id == gateway.Floor;
    }

    private IncomingRequest Dequeue(GatewayRequests gateway)
    {
        var request = gateway.Waiting.Dequeue();
        gateway.WaitingBytes -= request.Payload.Length;
        _waiting--;
        return request;
    }

    private void QueueReply(GatewayRequests gateway, IncomingRequest request, int offset)
    {
        if (offset > request.Reply.Length)
            return;
        var length = Math.Min(request.Reply.Length - offset, context.Settings.MessageBytes);
        var isLast = offset + length == request.Reply.Length;
        gateway.Unsent.Add(new(request.Id, request.Outcome, offset, isLast, request.Reply.Slice(offset, length)));
        NeedsFlush = true;
    }
}
