using KvStore.Commands.Execution;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>The reads whose replies depend only on the keys that they name. Used on the store's turn.</summary>
public sealed class KeyReads(ReplicaData data)
{
    /// <summary>Each key takes a second lookup. A batch with more gains little by not waiting.</summary>
    private const int MaxKeys = 16;

    private byte[] _name = [];

    /// <summary>Whether a batch has only such reads, of keys that have not changed since a clock.</summary>
    public bool ShowNothingSince(CommandBatch batch, int database, ulong clock)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (batch.HasWrites || batch.Count > MaxKeys)
            return false;
        var keys = 0;
        for (var at = 0; at < batch.Count; at++)
        {
            var arguments = batch.ArgumentsOf(in batch[at]);
            if (batch[at].Command is not CommandSpec spec || !Includes(spec) || !spec.Accepts(arguments.Count))
                return false;
            foreach (var i in spec.KeysIn(arguments))
            {
                var key = new StorageKey(database, arguments[i]).In(ref _name);
                if (++keys > MaxKeys || !data.IsUnchangedSince(key, clock))
                    return false;
            }
        }
        return true;
    }

    /// <summary>The others depend on the leader's clock, on a cursor, or on keys that they do not name.</summary>
    internal static bool Includes(CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.ReadOnly) || spec.MayWrite)
            return false;
        if (spec.Has(CommandFlags.Blocking | CommandFlags.Watches))
            return false;
        if (spec.Has(CommandTraits.ReadsOnLeader))
            return false;
        return spec.Reach is Reach.Keys or Reach.EachKey;
    }
}
