using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Members;

/// <summary>The arguments of LMPOP and ZMPOP: <c>numkeys key [key ...] end [COUNT count]</c>.</summary>
/// <param name="Keys">The keys, of which the first that exists is popped from.</param>
/// <param name="FromLast">Whether to pop from the last rank down.</param>
/// <param name="Count">The most members to pop.</param>
internal readonly record struct MultiPop(KeyPositions Keys, bool FromLast, long Count)
{
    /// <summary>Reads the arguments, or replies with an error and returns false.</summary>
    /// <param name="context">The command.</param>
    /// <param name="index">The position of <c>numkeys</c>.</param>
    /// <param name="first">The word for the end with the first rank.</param>
    /// <param name="last">The word for the other end.</param>
    /// <param name="pop">The result.</param>
    public static bool TryRead(
        ref CommandContext context, int index, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, out MultiPop pop)
    {
        pop = default;
        if (!AsciiInteger.TryParse(context[index], out var keyCount) || keyCount < 1)
            return Refuse(ref context, "ERR numkeys should be greater than 0"u8);
        var keys = KeyPositions.Counted(context.Arguments, index);
        var end = keys.Last + 1;
        if (keys == KeyPositions.NoKey || end == context.Count || !(context.Is(end, first) || context.Is(end, last)))
            return Refuse(ref context, Errors.Syntax);
        var count = 1L;
        var hasCount = end + 2 < context.Count && context.Is(end + 1, "COUNT"u8);
        if (hasCount && (!AsciiInteger.TryParse(context[end + 2], out count) || count < 1))
            return Refuse(ref context, "ERR count should be greater than 0"u8);
        pop = new(keys, context.Is(end, last), count);
        return context.Count == end + (hasCount ? 3 : 1) || Refuse(ref context, Errors.Syntax);
    }

    private static bool Refuse(ref CommandContext context, ReadOnlySpan<byte> error)
    {
        context.Reply.Error(error);
        return false;
    }
}
