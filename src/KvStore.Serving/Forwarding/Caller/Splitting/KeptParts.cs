using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using Reach = KvStore.Commands.Execution.Reach;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// The parts of a split write in the receipts of a resumable session. The caller labels each, and its leader journals
/// the label and the reply.
/// <code>label = epoch 8, region, count 4, { position of a key 4 }</code>
/// </summary>
internal static class KeptParts
{
    public static byte[] LabelOf(SessionHandle handle, long epoch)
    {
        var to = new ByteWriter();
        to.Int64(epoch);
        to.Region(handle.Region);
        to.Int32(handle.Items.Count);
        handle.Items.ForEach(to.Int32);
        return to.ToArray();
    }

    /// <summary>The current command, with the parts that have run.</summary>
    public static Gather GatherOf(List<byte[]> entries, ref readonly CommandContext context)
    {
        var (spec, map, count) = (context.Spec, context.Replica.Groups.Map, context.Count);
        Gather gather = spec.Reach == Reach.Database ? new DatabaseGather(spec) : new KeyGather(spec, count);
        foreach (var entry in entries)
        {
            var from = new ByteReader(entry, "part of a command");
            var (epoch, region, keys) = (from.Int64(), from.Region(), new List<int>());
            for (var left = from.Count(sizeof(int)); left > 0; left--)
                keys.Add(from.Int32());
            var reply = from.Rest();
            // The client may have sent another command this time.
            if (RespValues.IsError(reply) || keys.Exists(key => key >= count))
                continue;
            gather.HasRun = true;
            if (gather is KeyGather ofKeys)
                ofKeys.Take(keys, reply);
            // Other pins would give the region another meaning.
            else if (epoch == map.Epoch)
                ((DatabaseGather)gather).Take(region, map.Pins, reply);
        }
        return gather;
    }
}
