using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sorting;

/// <summary>The options of SORT and SORT_RO. They come in any order, and the last of a kind counts.</summary>
internal sealed class SortOptions
{
    private long _offset;
    private long _count = -1;

    /// <summary>Finds the weights to sort by.</summary>
    public SortPattern By { get; private set; } = SortPattern.Element;

    /// <summary>Whether a BY without <c>*</c> asks for the collection's own order.</summary>
    public bool SkipsSorting { get; private set; }

    public List<SortPattern> Gets { get; } = [];

    public bool IsDescending { get; private set; }

    public bool IsAlphabetic { get; private set; }

    /// <summary>The index of STORE's argument; 0 for none.</summary>
    public int Destination { get; private set; }

    /// <summary>Reads the options, or replies with the error and returns null.</summary>
    public static SortOptions? Read(ref CommandContext context)
    {
        var options = new SortOptions();
        bool? mayReadAnyKey = null;
        for (var i = 2; i < context.Count; i += 1 + OperandsOf(context[i]))
        {
            if (i + OperandsOf(context[i]) >= context.Count)
            {
                context.Reply.Error(Errors.Syntax);
                return null;
            }
            if (!options.TryRead(ref context, i))
                return null;
            var isGet = context.Is(i, "GET"u8);
            if ((isGet || context.Is(i, "BY"u8)) && !SortPattern.StaysWithKey(in context, context[i + 1]))
            {
                context.Reply.Error("CROSSSLOT a pattern of SORT needs the hash tag of the sorted key before its '*'");
                return null;
            }
            if ((isGet || (context.Is(i, "BY"u8) && options.By.NamesKeys))
                && !(mayReadAnyKey ??= context.MayReadAnyKey()))
            {
                context.Reply.Error(
                    $"ERR {(isGet ? "GET" : "BY")} option of SORT denied due to insufficient ACL permissions.");
                return null;
            }
        }
        return options;
    }

    /// <summary>The key that a call writes, for the table.</summary>
    public static KeyPositions FindDestination(RequestArguments arguments)
    {
        var found = KeyPositions.NoKey;
        for (var i = 2; i + 1 < arguments.Count; i += 1 + OperandsOf(arguments[i]))
        {
            if (Ascii.EqualsIgnoreCase(arguments[i], "STORE"u8))
                found = new(i + 1, i + 1, 1);
        }
        return found;
    }

    /// <summary>The part of <paramref name="size"/> sorted elements that LIMIT selects.</summary>
    public (int First, int Count) Window(int size)
    {
        var first = (int)Math.Clamp(_offset, 0, size);
        return (first, _count < 0 ? size - first : (int)Math.Min(_count, size - first));
    }

    private static int OperandsOf(ReadOnlySpan<byte> option) =>
        Ascii.EqualsIgnoreCase(option, "LIMIT"u8) ? 2
        : Ascii.EqualsIgnoreCase(option, "BY"u8) || Ascii.EqualsIgnoreCase(option, "GET"u8)
            || Ascii.EqualsIgnoreCase(option, "STORE"u8) ? 1
        : 0;

    private bool TryRead(ref CommandContext context, int i)
    {
        if (context.Is(i, "LIMIT"u8))
            return context.TryInteger(i + 1, out _offset) && context.TryInteger(i + 2, out _count);
        if (context.Is(i, "BY"u8))
        {
            By = new(context[i + 1]);
            SkipsSorting |= !By.NamesKeys;
        }
        else if (context.Is(i, "GET"u8))
        {
            Gets.Add(new(context[i + 1]));
        }
        else if (context.Is(i, "STORE"u8) && context.Spec.Writes)
        {
            Destination = i + 1;
        }
        else if (context.Is(i, "ASC"u8) || context.Is(i, "DESC"u8))
        {
            IsDescending = context.Is(i, "DESC"u8);
        }
        else if (context.Is(i, "ALPHA"u8))
        {
            IsAlphabetic = true;
        }
        else
        {
            context.Reply.Error(Errors.Syntax);
            return false;
        }
        return true;
    }
}
