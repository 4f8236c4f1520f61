using KvStore.Commands.Notifications;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Removals;

/// <summary>
/// The members that a command has yet to remove from one collection. They are removed in slices, between other turns
/// of the store, whether or not the client is still there. The command is answered after the last slice.
/// </summary>
/// <param name="type">The type of the collection.</param>
/// <param name="reply">Writes the command's reply, given the number of members that the ranges had.</param>
/// <param name="ranges">The members, in the order of their removal.</param>
internal sealed class Removal(KeyType type, Action<ReplyWriter, long> reply, params MemberRange[] ranges) : ISuspension
{
    /// <summary>The members of one slice, which takes a few milliseconds. Smaller removals are one step.</summary>
    public const int SliceMembers = 2_000;

    private long _taken;
    private string? _error;

    /// <summary>The keyspace events that the command names, which are published with the last slice.</summary>
    public KeyEvent[] Events { get; init; } = [];

    /// <summary>Gives the name of a second member that must be removed together with each one.</summary>
    public Func<byte[], byte[]>? TwinOf { get; init; }

    /// <summary>A member that is removed after all others.</summary>
    public byte[]? LastMember { get; init; }

    /// <summary>The command. Set when the removal begins.</summary>
    public RemovingCommand Command { get; set; } = null!;

    /// <summary>Called once it is over, for forwarded requests. A local client polls <see cref="IsOver"/>.</summary>
    public Action? Ended { get; set; }

    /// <inheritdoc/>
    public bool IsOver { get; private set; }

    /// <inheritdoc/>
    public bool IsBlocked => false;

    /// <summary>Removes the next members. True if they were the last.</summary>
    public bool RemoveSlice(IKeyspace keyspace)
    {
        var key = Command.Key;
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

    /// <summary>Ends it, with an error if it could not be completed.</summary>
    public void End(string? error)
    {
        (IsOver, _error) = (true, error);
        Ended?.Invoke();
    }

    /// <summary>Writes the command's reply, once it is over.</summary>
    public void WriteReply(ReplyWriter writer)
    {
        if (_error is null)
            reply(writer, _taken);
        else
            writer.Error(_error);
    }
}

/// <summary>The command that began a <see cref="Removal"/>.</summary>
/// <param name="Shape">The command.</param>
/// <param name="Arguments">Its own copy of the arguments.</param>
/// <param name="Session">The connection for which it runs.</param>
/// <param name="Key">The collection.</param>
/// <param name="Clock">The replica's clock when it began. Members that were written later stay.</param>
internal sealed record RemovingCommand(
    CommandShape Shape, ArgumentList Arguments, ClientSession Session, byte[] Key, ulong Clock);
