using System.Buffers;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Leading;

/// <summary>A request to the leader, as the gateway that sends it sees it.</summary>
public sealed class ForwardedCall
{
    internal ForwardedCall(ReadOnlyMemory<byte> payload) => Payload = payload;

    /// <summary>
    /// <see cref="ForwardOutcome.Answered"/> only once this replica has applied what the leader had when it replied.
    /// <see cref="ForwardOutcome.Moved"/> means that this replica has become the leader.
    /// </summary>
    public ForwardOutcome Outcome
    {
        get;
        internal set
        {
            field = value;
            Observer?.OnEnded(this);
        }
    }

    /// <summary>The leader's reply.</summary>
    public ReadOnlyMemory<byte> Reply { get; internal set; }

    /// <summary>The leader to which it was sent.</summary>
    public IncarnationId Leader { get; internal set; }

    /// <summary>The number of the leader's last mutation when it replied.</summary>
    public long LeaderNumber => Position[Leader].Number;

    /// <summary>Set it when the client was disconnected on purpose: a call that is not sent yet never is.</summary>
    public bool IsCancelled { get; set; }

    internal ReadOnlyMemory<byte> Payload { get; }

    /// <summary>Set for a blocking command, which the leader may park.</summary>
    internal IBlockingCaller? Observer { get; init; }

    internal bool IsWithdrawn { get; set; }

    /// <summary>A read barrier runs nothing, so it may be repeated at another leader.</summary>
    internal bool IsBarrier => Payload.IsEmpty;

    internal long Id { get; set; }

    /// <summary>The claim of <see cref="Leader"/> that the gateway followed when it sent the call.</summary>
    internal long Term { get; set; }

    /// <summary>When it first had to look for another leader; null if it has not since it was last parked.</summary>
    internal long? RequeuedAtMs { get; set; }

    internal VersionVector Position { get; set; } = VersionVector.Empty;

    /// <summary>The pieces of a long reply so far.</summary>
    internal ArrayBufferWriter<byte>? Pieces { get; set; }

    /// <summary>When its current wait began.</summary>
    internal long SinceMs { get; set; }

    internal long RepeatAtMs { get; set; }
}

/// <summary>Follows the call of a blocking command. Its methods must not call the replica.</summary>
public interface IBlockingCaller
{
    /// <summary>A leader has parked the call, with the note that it gave to <c>Leadership.Park</c>.</summary>
    void OnParked(ReadOnlySpan<byte> note);

    /// <summary>The call has its outcome.</summary>
    void OnEnded(ForwardedCall forwarded);
}
