namespace KvStore.Core.Replication.AntiEntropy;

/// <content>
/// A chunk may overtake the leader's mutations that it has entries of. If that leader then failed, no boundary would
/// fit this keyspace, and the replica could not succeed it. So a session that no command waits for keeps such a chunk
/// until the stream has caught up.
/// </content>
internal sealed partial class SyncReceiver
{
    /// <summary>Removes the chunks that were kept. The caller passes them in again.</summary>
    public IReadOnlyList<TransferChunk> TakeEarly()
    {
        // Such a session has only one range.
        if (_session?.Ranges is not [{ Early: [_, ..] } range])
            return [];
        (var chunks, range.Early) = (range.Early, []);
        return chunks;
    }

    private bool TryKeepEarly(SyncSession session, SyncRange range, TransferChunk chunk)
    {
        if (range.Early is [.., var last])
        {
            if (chunk.Answer == last.Answer && chunk.Part == last.Part + 1)
                range.Early.Add(chunk);
            return true;
        }
        // The leader of a pair has no successor.
        var mayWait = session is { IsBackground: true, Ranges.Count: 1 } && peers.Registry.VotingNodes > 2;
        if (!mayWait || chunk.Part != 0 || !IsAheadOfLeader(chunk))
            return false;
        range.Early.Add(chunk);
        return true;
    }

    private bool IsAheadOfLeader(TransferChunk chunk) =>
        chunk is { Step: not TransferStep.List, Count: > 0 } && context.Term is { Leader: var leader }
        && leader != context.Identity.Incarnation && chunk.Vector[leader].Number > stream.Origins.AppliedOf(leader);
}
