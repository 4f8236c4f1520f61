using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Expiry;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// Locks over all nodes, at level linearizable alone. A lock is a key whose value is its token: a number that is
/// greater for every later holder, so that what the lock guards can refuse one whose time was up before it noticed (a
/// <i>fencing token</i>; Kleppmann, "How to do distributed locking", 2016).
/// </summary>
internal static class LockCommands
{
    /// <summary>How far new locks may exceed the memory limit: about 100,000 of them.</summary>
    private const long OverdraftBytes = 16 * 1024 * 1024;

    /// <summary>
    /// <c>LOCK key milliseconds [token]</c>: the token; null where another has the lock. With the token of the present
    /// holder the time begins anew, and the token stays.
    /// </summary>
    public static void Lock(ref CommandContext context)
    {
        if (context.Count > 4)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        if (!ExpiryArgument.Milliseconds(2).TryResolve(in context, out var expiresAtMs))
            return;
        if (context.Keyspace.TypeOf(context[1]) != KeyType.None)
        {
            if (context.Count == 4 && IsHeld(ref context, context[3]))
            {
                context.Keyspace.Set(context[1], context[3], expiresAtMs);
                context.Reply.Bulk(context[3]);
            }
            else
                context.Reply.Null();
            return;
        }
        if (!context.Keyspace.MakeRoom() && context.Facts.ExceedsLimitBy(OverdraftBytes))
        {
            context.ExceedLimit(Errors.NoRoom(in context));
            return;
        }
        // The token is the version of a first write, which no later one is below. The second keeps it, since a version
        // alone does not last: a read may write the key again.
        context.Keyspace.Set(context[1], [], expiresAtMs);
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        var token = digits[..AsciiInteger.Write(digits, (long)context.Keyspace.VersionOf(context[1]).Clock)];
        context.Keyspace.Set(context[1], token, expiresAtMs);
        context.Reply.Bulk(token);
    }

    private static bool IsHeld(ref CommandContext context, ReadOnlySpan<byte> token) =>
        context.Keyspace.TryGet(context[1], out var entry) && entry.Is(token);
}
