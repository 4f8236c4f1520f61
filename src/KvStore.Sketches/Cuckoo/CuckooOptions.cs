using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Settings;
using KvStore.Protocol.Resp;

namespace KvStore.Sketches.Cuckoo;

/// <summary>The parameters of a new filter. The limits and errors are RedisBloom's.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct CuckooOptions(ModuleDefaults defaults)
{
    private const long MaxCapacity = ModuleDefaults.MaxCapacity;

    // Nodes apply the two settings in any order, so neither can refuse the other.
    private long _capacity = Math.Max(defaults.CuckooCapacity, 2 * defaults.CuckooBucketSize);
    private long _bucketSize = defaults.CuckooBucketSize;
    private long _maxIterations = defaults.CuckooIterations;
    private long _expansion = defaults.CuckooExpansion;

    /// <summary>With Redis's own defaults.</summary>
    public CuckooOptions()
        : this(new ModuleDefaults())
    {
    }

    public bool MustExist { get; private set; }

    public readonly CuckooHeader Header => new(
        Count: 0, (long)BitOperations.RoundUpToPowerOf2((ulong)(_capacity / _bucketSize)), Deletions: 0, Layers: 1,
        (int)_bucketSize, (int)_maxIterations, (int)BitOperations.RoundUpToPowerOf2((uint)_expansion));

    private readonly bool IsCapacityValid => _capacity >= 2 * _bucketSize && _capacity <= MaxCapacity;

    /// <summary>Reads CF.RESERVE, and returns an error or null. Like RedisBloom, it ignores unknown words.</summary>
    public string? ReadReserve(ref readonly CommandContext context)
    {
        if (context.Count % 2 == 0)
            return Errors.WrongArity(context.Spec);
        if (!AsciiInteger.TryParse(context[2], out _capacity))
            return "Bad capacity";
        return Read(in context, "MAXITERATIONS"u8, 1, ushort.MaxValue, ref _maxIterations)
            ?? Read(in context, "BUCKETSIZE"u8, 1, CuckooHeader.MaxBucketSize, ref _bucketSize)
            ?? Read(in context, "EXPANSION"u8, 0, CuckooHeader.MaxExpansion, ref _expansion)
            ?? (IsCapacityValid ? null : $"Capacity must be in the range [2 * BUCKETSIZE, {MaxCapacity}]");
    }

    /// <summary>Reads the options of CF.INSERT, and returns an error or null. Only their first letter counts.</summary>
    public string? ReadInsert(ref readonly CommandContext context, out int firstItem)
    {
        for (firstItem = 2; firstItem < context.Count;)
        {
            switch (context[firstItem++])
            {
                case [(byte)'c' or (byte)'C', ..] when firstItem < context.Count:
                    if (!AsciiInteger.TryParse(context[firstItem++], out _capacity))
                        return "Bad capacity";
                    if (!IsCapacityValid)
                        return $"Capacity must be in the range [cf-bucket-size * 2, {MaxCapacity}]";
                    break;
                case [(byte)'n' or (byte)'N', ..]:
                    MustExist = true;
                    break;
                case [(byte)'i' or (byte)'I', ..] when firstItem < context.Count:
                    return null;
                case [(byte)'c' or (byte)'C' or (byte)'i' or (byte)'I', ..]:
                    break;
                default:
                    return "Unknown argument received";
            }
        }
        return Errors.WrongArity(context.Spec);
    }

    private static string? Read(
        ref readonly CommandContext context, ReadOnlySpan<byte> word, int min, int max, ref long value)
    {
        var at = 3;
        while (at < context.Count && !context.Is(at, word))
            at++;
        if (at == context.Count)
            return null;
        var name = context.Text(at).ToUpperInvariant();
        return at + 1 == context.Count || !AsciiInteger.TryParse(context[at + 1], out value) ? $"Couldn't parse {name}"
            : value >= min && value <= max ? null
            : $"{name}: value must be in the range [{min}, {max}]";
    }
}
