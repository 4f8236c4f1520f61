using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Settings;
using KvStore.Protocol.Resp;

namespace KvStore.Bloom;

/// <summary>The parameters of a new filter. The limits and errors are RedisBloom's.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct BloomOptions(ModuleDefaults defaults)
{
    /// <summary>A higher rate is lowered to this one.</summary>
    public const double MaxRate = ModuleDefaults.MaxErrorRate;

    private const long MaxCapacity = ModuleDefaults.MaxCapacity;
    private const long MaxExpansion = ModuleDefaults.MaxExpansion;

    public double Rate = defaults.BloomErrorRate;

    public long Capacity = defaults.BloomCapacity;

    /// <summary>The factor between two layers. Redis also stores it if the filter does not scale.</summary>
    public long Expansion = defaults.BloomExpansion;

    public bool MustExist;

    private bool _isFixed = defaults.BloomExpansion == 0;

    public readonly bool Scales => !_isFixed && Expansion > 0;

    private readonly bool IsRateValid => Rate is > 0 and < 1;

    private readonly bool IsCapacityValid => Capacity is > 0 and <= MaxCapacity;

    private readonly bool IsExpansionValid => Expansion is >= 0 and <= MaxExpansion;

    /// <summary>Reads BF.RESERVE, and returns an error or null. Like RedisBloom, it ignores unknown words.</summary>
    public string? ReadReserve(ref readonly CommandContext context)
    {
        if (context.Count > 7)
            return Errors.WrongArity(context.Spec);
        if (!DoubleText.TryParse(context[2], out Rate))
            return "ERR bad error rate";
        if (!IsRateValid)
            return "ERR error rate must be in the range (0.000000, 1.000000)";
        if (!AsciiInteger.TryParse(context[3], out Capacity))
            return "ERR bad capacity";
        if (!IsCapacityValid)
            return $"ERR capacity must be in the range [1, {MaxCapacity}]";
        _isFixed |= Find(in context, "NONSCALING"u8) is not null;
        return Find(in context, "EXPANSION"u8) is not { } at ? null
            : at + 1 == context.Count ? "ERR no expansion"
            : !AsciiInteger.TryParse(context[at + 1], out Expansion) ? "ERR bad expansion"
            : _isFixed && Expansion != 0 ? "Nonscaling filters cannot expand"
            : IsExpansionValid ? null
            : $"ERR expansion must be in the range [0, {MaxExpansion}]";
    }

    /// <summary>Reads the options of BF.INSERT, and returns an error or null.</summary>
    public string? ReadInsert(ref readonly CommandContext context, out int firstItem)
    {
        var (at, error) = (2, (string?)null);
        for (; error is null && at < context.Count && !context.Is(at, "ITEMS"u8); at++)
        {
            if (context.Is(at, "NOCREATE"u8))
                MustExist = true;
            else if (context.Is(at, "NONSCALING"u8))
                _isFixed = true;
            else
                error = ReadPair(in context, at++);
        }
        firstItem = at + 1;
        return error ?? (firstItem < context.Count ? null : Errors.WrongArity(context.Spec));
    }

    private static int? Find(ref readonly CommandContext context, ReadOnlySpan<byte> word)
    {
        for (var at = 4; at < context.Count; at++)
        {
            if (context.Is(at, word))
                return at;
        }
        return null;
    }

    private string? ReadPair(ref readonly CommandContext context, int at)
    {
        var (isRate, isCapacity) = (context.Is(at, "ERROR"u8), context.Is(at, "CAPACITY"u8));
        if (!isRate && !isCapacity && !context.Is(at, "EXPANSION"u8))
            return "Unknown argument received";
        if (at + 1 == context.Count)
            return Errors.WrongArity(context.Spec);
        var value = context[at + 1];
        if (isRate)
            return DoubleText.TryParse(value, out Rate) && IsRateValid ? null : "Bad error rate";
        if (isCapacity)
            return AsciiInteger.TryParse(value, out Capacity) && IsCapacityValid ? null : "Bad capacity";
        return AsciiInteger.TryParse(value, out Expansion) && IsExpansionValid ? null : "Bad expansion";
    }
}
