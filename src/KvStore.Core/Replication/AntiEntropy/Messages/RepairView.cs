namespace KvStore.Core.Replication.Messages;

/// <summary>How far a session with a peer is that an operator has asked for, for people.</summary>
/// <param name="Peer">The peer's name.</param>
/// <param name="Phase"><c>waiting</c>, <c>comparing</c>, <c>exchanging</c>, <c>done</c>, or <c>failed</c> while the
/// peer is silent.</param>
/// <param name="Percent">Of the partitions, how many are done.</param>
/// <param name="Slots">Slots that differed.</param>
/// <param name="Received">Entries received.</param>
/// <param name="Sent">Entries sent to the peer in sessions since the repair was asked for.</param>
public sealed record RepairView(string Peer, string Phase, int Percent, long Slots, long Received, long Sent)
{
    internal const string DonePhase = "done";

    internal bool IsDone => Phase == DonePhase;

    internal static RepairView Waiting(string peer) => new(peer, "waiting", 0, 0, 0, 0);

    internal RepairView Failed() => this with { Phase = "failed" };
}
