using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Members;

/// <summary>What SCAN and its kin take behind the cursor: <c>[MATCH pattern] [COUNT count] [TYPE type]</c>.</summary>
internal ref struct ScanOptions
{
    // Entries that one call visits unless it says otherwise; Redis's default.
    private const int DefaultCount = 10;

    /// <summary>About how many entries to visit.</summary>
    public int Count { get; private set; }

    /// <summary>A glob that keys have to match.</summary>
    public ReadOnlySpan<byte> Pattern { get; private set; }

    /// <summary>The only type that is taken; null for all.</summary>
    public KeyType? Type { get; private set; }

    /// <summary>The name of that type, which tells modules apart.</summary>
    public ReadOnlySpan<byte> TypeName { get; private set; }

    /// <summary>True after NOVALUES in HSCAN, or NOSCORES in ZSCAN.</summary>
    public bool OmitsValues { get; private set; }

    /// <summary>Reads the options, or answers the error and returns false.</summary>
    /// <param name="context">The command.</param>
    /// <param name="first">The first argument behind the cursor.</param>
    /// <param name="hasType">Whether there is <c>TYPE</c>.</param>
    /// <param name="options">What was read.</param>
    public static bool TryRead(ref CommandContext context, int first, bool hasType, out ScanOptions options)
    {
        options = new ScanOptions { Count = DefaultCount, Pattern = "*"u8 };
        for (var i = first; i < context.Count; i += 2)
        {
            var hasValue = i + 1 < context.Count;
            if (hasValue && context.Is(i, "COUNT"u8))
            {
                if (!context.TryInteger(i + 1, out var wanted))
                    return false;
                if (wanted < 1)
                {
                    context.Reply.Error(Errors.Syntax);
                    return false;
                }
                options.Count = (int)Math.Min(wanted, int.MaxValue);
            }
            else if (hasValue && context.Is(i, "MATCH"u8))
            {
                if (!context.IsPattern(i + 1))
                    return false;
                options.Pattern = context[i + 1];
            }
            else if (hasValue && hasType && context.Is(i, "TYPE"u8))
            {
                options.Type = context.Table.Types.Find(context[i + 1]);
                options.TypeName = context[i + 1];
            }
            else if (context.Is(i, "NOVALUES"u8) || context.Is(i, "NOSCORES"u8))
            {
                var (option, command) = context.Is(i--, "NOVALUES"u8) ? ("NOVALUES", "HSCAN") : ("NOSCORES", "ZSCAN");
                if (!context.Spec.Name.Equals(command, StringComparison.OrdinalIgnoreCase))
                    return context.Refuse($"ERR {option} option can only be used in {command}");
                options.OmitsValues = true;
            }
            else
            {
                context.Reply.Error(Errors.Syntax);
                return false;
            }
        }
        return true;
    }
}
