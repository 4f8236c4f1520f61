using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// A group's part of a flush. Slots that another group has flushed and then handed over may have new keys, so the part
/// spares them.
/// <code>FLUSHALL mode SPARE region</code>
/// </summary>
internal static class FlushPart
{
    private const int Arguments = 4;

    public static RequestArguments Sparing(RequestArguments command, KeyRegion region)
    {
        var (part, encoded) = (new ArgumentList(), new ByteWriter());
        encoded.Region(region);
        part.Add(command);
        if (command.Count == 1)
            part.Add("SYNC"u8);
        part.Add("SPARE"u8);
        part.Add(encoded.ToArray());
        return part.Take(0, part.Count);
    }

    public static bool SparesKeys(ref readonly CommandContext context) => !SparedBy(in context).IsEmpty;

    /// <summary>Empty unless the command is such a part.</summary>
    public static KeyRegion SparedBy(ref readonly CommandContext context)
    {
        if (context is not { IsPart: true, Count: Arguments } || !context.Is(2, "SPARE"u8))
            return KeyRegion.None;
        try
        {
            var from = new ByteReader(context[3].ToArray(), "part of a flush");
            return from.Region();
        }
        catch (FormatException)
        {
            // A client's own arguments reach the parts unchanged.
            return KeyRegion.None;
        }
    }
}
