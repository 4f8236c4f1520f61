using KvStore.Commands.Execution;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>Guesses the size of a request's replies from the keys that it reads. It only orders requests.</summary>
internal static class ReplyEstimate
{
    private const int BytesPerMember = 64;

    /// <summary>Returns null if a command's keys say nothing about its reply, as for a script.</summary>
    public static long? Of(CommandBatch batch, int database, ReplicaData data)
    {
        var (bytes, name) = (0L, Array.Empty<byte>());
        for (var at = 0; at < batch.Count; at++)
        {
            var arguments = batch.ArgumentsOf(in batch[at]);
            if (batch[at].Command is not CommandSpec { HasKeys: true, ExecutesOthers: false } spec
                || !spec.Accepts(arguments.Count))
                return null;
            foreach (var i in spec.KeysIn(arguments))
            {
                var key = new StorageKey(database, arguments[i]).In(ref name);
                bytes += data.Live.TryGetOwn(key, out var own) ? own.Length : 0;
                var (type, members) = data.CountMembers(key);
                if (type == KeyType.Chunks || !(spec.Has(CommandFlags.Fast) || (type == KeyType.Module && spec.Writes)))
                    bytes += (long)members * (type == KeyType.Chunks ? Chunks.Bytes : BytesPerMember);
            }
        }

        return bytes;
    }
}
