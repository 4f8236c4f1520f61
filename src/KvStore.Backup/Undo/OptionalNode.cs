namespace KvStore.Backup.Undo;

/// <summary>Lets a restore go on without a node, since the others of its group may cover the moment.</summary>
public static class OptionalNode
{
    /// <summary>A source whose refusals count as unreadable files, unless they are about the user.</summary>
    public static NodeHistory Of(string name, NodeSender send) => new(name, async (command, cancellation) =>
    {
        var reply = await send(command, cancellation);
        return reply.IsError && reply.ToString().Split(' ')[0] is not ("NOPERM" or "NOAUTH" or "NOFILE")
            ? throw new IOException(reply.ToString())
            : reply;
    });
}
