using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// Gives restored keys their past use on every replica, since any of them may come to evict. Mutations do not carry
/// it, and each counts as a use. So a past use travels on its own, and waits until its write has been applied.
/// </summary>
internal sealed class RestoredUses(
    ReplicaContext context, Peers peers, Keyspace keyspace, WriteScope scope, RecentReads reads)
{
    /// <summary>A write that takes longer was probably rolled back, and holds up the rest of the queue.</summary>
    private const long PatienceMs = 5_000;

    /// <summary>Some tens of thousands of keys. Beyond that, the oldest count as just used.</summary>
    private const int MaxWaitingBytes = 4 << 20;

    /// <summary>Beside a key's name, in memory or in a message.</summary>
    private const int OverheadBytes = 96;

    /// <summary>A message is small, so that it does not delay a status.</summary>
    private const int MaxMessageBytes = 32 * 1024;

    private readonly Queue<(RestoredKey Restored, long UntilMs)> _waiting = [];
    private List<RestoredKey> _unsent = [];
    private int _waitingBytes;
    private int _unsentBytes;

    /// <summary>Call it after the last write to the key.</summary>
    public void Add(byte[] key, PastUse use)
    {
        var restored = new RestoredKey(key, VersionOf(key), use);
        Apply(restored);
        // A draft is undone, and written again when it is committed.
        if (scope.IsDrafting)
            Await(restored);
        if (!peers.HasMembers)
            return;
        if (_unsentBytes + SizeOf(restored) > Math.Min(MaxMessageBytes, context.Settings.MessageBytes))
            Flush();
        _unsent.Add(restored);
        _unsentBytes += SizeOf(restored);
    }

    public void Flush()
    {
        if (_unsent.Count == 0)
            return;
        context.Outbox.BroadcastAtOnce(new KeysRestored(_unsent));
        (_unsent, _unsentBytes) = ([], 0);
    }

    public void Receive(KeysRestored message)
    {
        foreach (var restored in message.Keys)
            Await(restored);
    }

    /// <summary>Sets the uses whose writes have arrived, unless a later write has too. Call it before a turn.</summary>
    public void ApplyArrived()
    {
        while (_waiting.Count > 0)
        {
            var (restored, untilMs) = _waiting.Peek();
            var version = VersionOf(restored.Key);
            if (version < restored.Version && context.ElapsedMs < untilMs)
                return;
            if (version == restored.Version)
                Apply(restored);
            RemoveOldest();
        }
    }

    private static int SizeOf(RestoredKey restored) => OverheadBytes + restored.Key.Length;

    private void Apply(RestoredKey restored)
    {
        keyspace.SetUse(restored.Key, restored.Use);
        // Replacing a key looks up its old value, which the peers must not take for a read of the new one.
        reads.Withdraw(restored.Key);
    }

    private void Await(RestoredKey restored)
    {
        _waiting.Enqueue((restored, context.ElapsedMs + PatienceMs));
        _waitingBytes += SizeOf(restored);
        while (_waitingBytes > MaxWaitingBytes)
            RemoveOldest();
    }

    private void RemoveOldest() => _waitingBytes -= SizeOf(_waiting.Dequeue().Restored);

    // The deadline of a collection is an entry of its own.
    private VersionStamp VersionOf(byte[] key)
    {
        var (written, renewed) = (keyspace.NewestVersion(key), keyspace.RuleOf(key).Version);
        return written > renewed ? written : renewed;
    }
}
