using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>The members that a very large trim has yet to remove from a list or stream.</summary>
/// <param name="type">The type of the collection.</param>
/// <param name="reply">Writes the command's reply, given the number of members that the ranges had.</param>
/// <param name="ranges">The members, in the order of their removal.</param>
internal sealed class SlicedTrim(KeyType type, Action<ReplyWriter, long> reply, params MemberRange[] ranges) : Removal
{
    private long _taken;

    /// <inheritdoc/>
    public override bool RemoveSlice(ref CommandContext context)
    {
        // The key may have expired, or a peer may have replaced it.
        if (context.Keyspace.TypeOf(Command.Key) != type)
            return true;
        var goal = _taken + context.Facts.MembersPerSlice;
        // Not every writer can be made to wait, such as the next leader. Its members come after this command.
        foreach (var range in ranges)
        {
            _taken += range.Delete(
                context.Keyspace.Collections(type), Command.Key, (int)(goal - _taken), Command.Clock);
        }
        return Array.TrueForAll(ranges, static range => range.IsDone);
    }

    /// <inheritdoc/>
    protected override void WriteResult(ReplyWriter writer) => reply(writer, _taken);
}
