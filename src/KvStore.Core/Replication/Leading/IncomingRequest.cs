using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Leading;

/// <summary>A forwarded request, as the leader sees it.</summary>
public sealed class IncomingRequest
{
    internal IncomingRequest(IncarnationId gateway, in ForwardRequest request, VersionVector position, long nowMs) =>
        (Gateway, Id, Payload, Position, SinceMs) = (gateway, request.Id, request.Payload, position, nowMs);

    /// <summary>The replica that sent it.</summary>
    public IncarnationId Gateway { get; }

    /// <summary>The commands.</summary>
    public ReadOnlyMemory<byte> Payload { get; internal set; }

    internal long Id { get; }

    internal VersionVector Position { get; }

    internal long SinceMs { get; }

    internal ForwardOutcome Outcome { get; set; }

    internal ReadOnlyMemory<byte> Reply { get; set; }

    /// <summary>The bytes that its reply counts towards the gateway's bound.</summary>
    internal int ReservedBytes { get; set; }

    /// <summary>While it is parked and may still run: removes it from the queues of its keys.</summary>
    internal Action? Drop { get; set; }

    /// <summary>When its gateway last asked about it.</summary>
    internal long RenewedAtMs { get; set; }

    /// <summary>The gateway has withdrawn it before its turn.</summary>
    internal bool IsWithdrawn { get; set; }

    /// <summary>The gateway has finished with it.</summary>
    internal bool IsForgotten { get; set; }
}
