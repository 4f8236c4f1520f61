using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Bits;

/// <summary>Which bit of a value is meant. Beyond the longest value of the protocol there are none.</summary>
internal static class BitOffset
{
    private const long Limit = RequestLimits.MaxBulkBytes * 8;

    /// <summary>Reads an argument as an offset, or answers Redis's error and returns false.</summary>
    /// <param name="context">The command.</param>
    /// <param name="index">Which argument.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="unit">What an argument that begins with <c>#</c> counts in; 0 where there is no such thing.</param>
    public static bool TryRead(ref CommandContext context, int index, out long offset, int unit = 0)
    {
        var text = context[index];
        var isCounted = unit > 0 && text.Length > 0 && text[0] == '#';
        var factor = isCounted ? unit : 1;
        if (AsciiInteger.TryParse(isCounted ? text[1..] : text, out offset) && offset >= 0 && offset < Limit)
        {
            offset *= factor;
            if (offset < Limit)
                return true;
        }
        context.Reply.Error("ERR bit offset is not an integer or out of range"u8);
        return false;
    }
}
