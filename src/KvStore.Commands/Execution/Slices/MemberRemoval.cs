using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>The members that a command has yet to remove from one collection.</summary>
/// <param name="type">The type of the collection.</param>
/// <param name="reply">Writes the command's reply, given the number of members that the ranges had.</param>
/// <param name="ranges">The members, in the order of their removal.</param>
internal sealed class MemberRemoval(KeyType type, Action<ReplyWriter, long> reply, params MemberRange[] ranges)
    : Removal
{
    /// <summary>The members of one slice, which takes a few milliseconds. Smaller removals are one step.</summary>
    public const int SliceMembers = 2_000;

    private long _taken;

    /// <summary>Gives the name of a second member that must be removed together with each one.</summary>
    public Func<byte[], byte[]>? TwinOf { get; init; }

    /// <summary>A member that is removed after all others.</summary>
    public byte[]? LastMember { get; init; }

    /// <inheritdoc/>
    public override bool RemoveSlice(ref CommandContext context)
    {
        var (keyspace, key) = (context.Keyspace, Command.Key!);
        // The key may have expired, or a peer may have replaced it.
        if (keyspace.TypeOf(key) != type)
            return true;
        var collections = keyspace.Collections(type);
        var members = collections.Members(key);
        var max = TwinOf is null ? SliceMembers : SliceMembers / 2;
        var names = new List<byte[]>(max);
        var isLast = Array.TrueForAll(ranges, range => range.TakeInto(names, max, members));
        _taken += names.Count;
        if (isLast && LastMember is not null)
            names.Add(LastMember);
        foreach (var name in names)
        {
            // Not every writer can be made to wait, such as the next leader. Its members come after this command.
            if (!collections.TryGet(key, name, out var entry) || entry.Version.Clock > Command.Clock)
                continue;
            collections.Delete(key, name);
            if (TwinOf is not null && name != LastMember)
                collections.Delete(key, TwinOf(name));
        }
        return isLast;
    }

    /// <inheritdoc/>
    protected override void WriteResult(ReplyWriter writer) => reply(writer, _taken);
}
