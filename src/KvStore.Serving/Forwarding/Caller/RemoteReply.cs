using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>The reply of a remote session to one command.</summary>
/// <param name="Bytes">The reply in RESP.</param>
/// <param name="RanHere">True if a round of this node ran it, which has also counted and observed it.</param>
/// <param name="Calls">The calls of its scripts, by <see cref="TracedCall.Step"/>; null without monitors.</param>
/// <param name="Microseconds">Its share of the round trip; null unless another node has run it.</param>
/// <param name="IsJournaled">True if a leader has it in the journal of a resumable session.</param>
internal readonly record struct RemoteReply(
    ReadOnlyMemory<byte> Bytes, bool RanHere = false, ILookup<int, TracedCall>? Calls = null,
    float? Microseconds = null, bool IsJournaled = false);
