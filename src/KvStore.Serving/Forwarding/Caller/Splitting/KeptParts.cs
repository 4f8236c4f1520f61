using System.IO.Hashing;
using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using Reach = KvStore.Commands.Execution.Reach;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>
/// The parts of a split write in the receipts of a resumable session. The caller labels each, and its leader journals
/// the label and the reply.
/// <code>label = hash of the command 8, pins 8, region, count 4, { position of a key 4 }</code>
/// </summary>
internal static class KeptParts
{
    public static byte[] LabelOf(SessionHandle handle, ref readonly CommandContext context)
    {
        var to = new ByteWriter();
        to.UInt64(HashOf(context.Arguments));
        to.Int64(PinsOf(context.Replica.Groups.Map));
        to.Region(handle.Region);
        to.Int32(handle.Items.Count);
        handle.Items.ForEach(to.Int32);
        return to.ToArray();
    }

    /// <summary>The current command, with the parts that have run; null if they do not fit it.</summary>
    public static Gather? GatherOf(List<byte[]> entries, ref readonly CommandContext context)
    {
        var (spec, map, hash) = (context.Spec, context.Replica.Groups.Map, HashOf(context.Arguments));
        Gather gather = spec.Reach == Reach.Database ? new DatabaseGather(spec) : new KeyGather(spec, context.Count);
        foreach (var entry in entries)
        {
            var from = new ByteReader(entry, "part of a command");
            if (from.UInt64() != hash)
                return null;
            var (pins, region, keys) = (from.Int64(), from.Region(), new List<int>());
            for (var left = from.Count(sizeof(int)); left > 0; left--)
                keys.Add(from.Int32());
            var reply = from.Rest();
            if (RespValues.IsError(reply))
                continue;
            gather.HasRun = true;
            if (gather is KeyGather ofKeys)
                ofKeys.Take(keys, reply);
            else if (pins == PinsOf(map))
                ((DatabaseGather)gather).Take(region, map.Pins, reply);
            else
                return null;
        }
        return gather;
    }

    // Other pins give a region another meaning, and any new map may have them.
    private static long PinsOf(SlotMap map) => map.Pins.IsEmpty ? -1 : map.Epoch;

    private static ulong HashOf(RequestArguments command)
    {
        var hash = 0UL;
        for (var i = 0; i < command.Count; i++)
            hash = XxHash3.HashToUInt64(command[i], seed: unchecked((long)hash));
        return hash;
    }
}
