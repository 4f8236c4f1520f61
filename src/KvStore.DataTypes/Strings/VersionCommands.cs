using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Versioning;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// Commands by the version of a key, which is the clock of its last write: greater each time at level linearizable,
/// whatever node has written. A read there may write a key again, and so give it another version.
/// </summary>
internal static class VersionCommands
{
    /// <summary><c>GETV key</c>: the value and its version; null where there is none.</summary>
    public static void Get(ref CommandContext context)
    {
        if (!context.Keyspace.TryGet(context[1], out var entry))
        {
            context.Reply.Null();
            return;
        }
        context.Reply.Array(2);
        context.Reply.Bulk(entry);
        WriteVersion(ref context, context.Keyspace.VersionOf(context[1]));
    }

    /// <summary>Answers a version.</summary>
    public static void WriteVersion(ref CommandContext context, VersionStamp version)
    {
        // As a string: there are clients that know no integers of 63 bits.
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        context.Reply.Bulk(digits[..AsciiInteger.Write(digits, (long)version.Clock)]);
    }

    /// <summary>
    /// <c>CAS key expected new</c>: 1 where the key had the expected value, and has the new one now; else 0. Its time
    /// to live stays.
    /// </summary>
    public static void CompareAndSet(ref CommandContext context)
    {
        var isExpected = context.Keyspace.TryGet(context[1], out var entry) && entry.Is(context[2]);
        if (isExpected)
            context.Keyspace.Set(context[1], context[3], entry.ExpiresAtMs);
        context.Reply.Integer(isExpected ? 1 : 0);
    }
}
