using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>
/// The options of XREAD and XREADGROUP:
/// <c>[GROUP group consumer] [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key... id...</c>.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal struct ReadRequest
{
    /// <summary>The most entries of one stream; not positive for all.</summary>
    public long Count { get; private set; }

    /// <summary>Null without BLOCK.</summary>
    public long? TimeoutMs { get; private set; }

    public bool NeedsNoAck { get; private set; }

    /// <summary>The position of the group's name, which the consumer's follows.</summary>
    public int GroupAt { get; private set; }

    public KeyPositions Keys { get; private set; }

    /// <summary>The distance from a key to its id.</summary>
    public readonly int StreamCount => Keys.Last - Keys.First + 1;

    /// <summary>Finds the keys without checking the options' values.</summary>
    public static KeyPositions FindKeys(RequestArguments arguments)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (Ascii.EqualsIgnoreCase(word, "STREAMS"u8))
                return KeysAfter(i, arguments.Count);
            if (Ascii.EqualsIgnoreCase(word, "GROUP"u8))
                i += 2;
            else if (Ascii.EqualsIgnoreCase(word, "COUNT"u8) || Ascii.EqualsIgnoreCase(word, "BLOCK"u8))
                i++;
            else if (!Ascii.EqualsIgnoreCase(word, "NOACK"u8))
                break;
        }
        return KeyPositions.NoKey;
    }

    /// <summary>False if it has replied with an error.</summary>
    public bool TryRead(ref CommandContext context, bool isGroup)
    {
        var index = 1;
        for (; !context.IsOption(index, "STREAMS"u8); index++)
        {
            if (!TryReadOption(ref context, ref index, isGroup))
                return false;
        }
        Keys = KeysAfter(index, context.Count);
        if (Keys == KeyPositions.NoKey)
        {
            context.Reply.Error($"ERR Unbalanced '{context.Spec.Name}' list of streams: for each stream key an ID or "
                + $"'{(isGroup ? '>' : '$')}' must be specified.");
            return false;
        }
        return !isGroup || GroupAt > 0 || context.Refuse("ERR Missing GROUP option for XREADGROUP"u8);
    }

    private static KeyPositions KeysAfter(int index, int count)
    {
        var rest = count - index - 1;
        return rest == 0 || rest % 2 != 0 ? KeyPositions.NoKey : new(index + 1, index + (rest / 2), 1);
    }

    private static bool RefuseInXread(ref CommandContext context, string option)
    {
        context.Reply.Error($"ERR The {option} option is only supported by XREADGROUP. You called XREAD instead.");
        return false;
    }

    private bool TryReadOption(ref CommandContext context, ref int index, bool isGroup)
    {
        if (context.IsOption(index, "COUNT"u8))
        {
            var isInteger = context.TryInteger(++index, out var count);
            Count = count;
            return isInteger;
        }
        if (context.IsOption(index, "BLOCK"u8))
        {
            var isTimeout = context.TryTimeout(++index, out var timeoutMs);
            TimeoutMs = timeoutMs;
            return isTimeout;
        }
        if (index + 2 < context.Count && context.Is(index, "GROUP"u8))
        {
            GroupAt = index + 1;
            index += 2;
            return isGroup || RefuseInXread(ref context, "GROUP");
        }
        if (index == context.Count || !context.Is(index, "NOACK"u8))
            return context.Refuse(Errors.Syntax);
        NeedsNoAck = true;
        return isGroup || RefuseInXread(ref context, "NOACK");
    }
}
