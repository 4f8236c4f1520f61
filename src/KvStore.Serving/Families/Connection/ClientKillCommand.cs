using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Connection;

/// <summary>CLIENT KILL: closes connections, also in the middle of what they do.</summary>
internal static class ClientKillCommand
{
    /// <summary>
    /// <c>CLIENT KILL ip:port</c>, or <c>CLIENT KILL filter value [filter value …]</c>, where all filters must hold.
    /// </summary>
    public static void Kill(ref CommandContext context)
    {
        var killed = OtherNodes.TakeCount(context.Session);
        var isOldForm = context.Count == 3;
        // With the old form a client may kill itself.
        var address = context.Text(2);
        var matches = isOldForm ? client => client.Address == address : ClientFilter.Read(ref context, skipsSelf: true);
        if (matches is null)
            return;
        foreach (var client in context.Server.Clients)
        {
            if (!matches(client))
                continue;
            killed++;
            client.Closing = true;
            context.Blocked.TryUnblock(client, withError: false);
            // This one gets its reply first.
            if (!ReferenceEquals(client, context.Session))
                context.Server.Disconnect(client);
        }
        if (!isOldForm)
            context.Reply.Integer(killed);
        else if (killed > 0)
            context.Reply.Ok();
        else
            context.Reply.Error("ERR No such client"u8);
    }
}
