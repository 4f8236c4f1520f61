using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary><c>MSETEX numkeys key value [key value …] [NX | XX] [expiry | KEEPTTL]</c>: all keys or none.</summary>
internal static class SetManyCommand
{
    public static KeyPositions FindKeys(RequestArguments arguments) =>
        AsciiInteger.TryParse(arguments[1], out var count) && count > 0 && count <= (arguments.Count - 2) / 2
            ? new(2, 2 * (int)count, 2)
            : KeyPositions.NoKey;

    public static void Run(ref CommandContext context)
    {
        var (keys, expiresAtMs) = (FindKeys(context.Arguments), 0L);
        if (!AsciiInteger.TryParse(context[1], out var count) || count is < 1 or > int.MaxValue)
            context.Reply.Error("ERR invalid numkeys value"u8);
        else if (keys == KeyPositions.NoKey)
            context.Reply.Error("ERR wrong number of key-value pairs"u8);
        else if (!SetOptions.TryRead(in context, keys.Last + 2, out var options) || options.NeedsOneKey)
            context.Reply.Error(Errors.Syntax);
        else if (!options.Expiry.IsGiven || options.Expiry.TryResolve(in context, out expiresAtMs))
            context.Reply.Integer(TrySet(in context, keys, options, expiresAtMs) ? 1 : 0);
    }

    private static bool TrySet(ref readonly CommandContext context, KeyPositions keys, SetOptions options, long atMs)
    {
        for (var i = keys.First; i <= keys.Last; i += 2)
        {
            if (context.Keyspace.TypeOf(context[i]) == KeyType.None ? options.IfPresent : options.IfAbsent)
                return false;
        }

        for (var i = keys.First; i <= keys.Last; i += 2)
            options.Write(context.Keyspace, context[i], context[i + 1], atMs);
        return true;
    }
}
