using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.DataTypes.Expiry;

namespace KvStore.DataTypes.Strings;

/// <summary>GET, and the commands that read a value on the way to changing it.</summary>
internal static class GetCommands
{
    public static void Get(ref CommandContext context)
    {
        if (context.Keyspace.TryGet(context[1], out var entry))
        {
            // The reply comes first, because a read that must wait for memory runs again.
            context.Reply.Bulk(entry);
            context.Lookups.Hits++;
        }
        else
        {
            context.Lookups.Misses++;
            context.Reply.Null();
        }
    }

    public static void GetSet(ref CommandContext context)
    {
        // The old value is written first: it lies in the table, which the Set changes.
        Get(ref context);
        context.Keyspace.Set(context[1], context[2]);
    }

    public static void GetDel(ref CommandContext context)
    {
        Get(ref context);
        context.Keyspace.Delete(context[1]);
    }

    /// <summary><c>GETEX key [EX … | PX … | EXAT … | PXAT … | PERSIST]</c>.</summary>
    public static void GetExpiring(ref CommandContext context)
    {
        var expiry = default(ExpiryArgument);
        var persists = false;
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Is(i, "PERSIST"u8) && !expiry.IsGiven)
            {
                persists = true;
            }
            else if (persists || !expiry.TryRead(in context, ref i))
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        var expiresAtMs = 0L;
        var found = context.Keyspace.TryGet(context[1], out var entry);
        if (found && expiry.IsGiven && !expiry.TryResolve(in context, out expiresAtMs))
            return;
        var changes = found && (expiry.IsGiven || (persists && entry.ExpiresAtMs != 0));
        Get(ref context);
        if (changes)
            context.Keyspace.SetExpiry(context[1], expiresAtMs);
    }

    public static void StringLength(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.TryGet(context[1], out var entry) ? entry.Length : 0);
}
