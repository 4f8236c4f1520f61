using System.Runtime.InteropServices;
using KvStore.Commands.Views.Settings;

namespace KvStore.TimeSeries.Storage;

/// <summary>How a sample is combined with one of the same time. The numbers are stored, and are Redis's.</summary>
internal enum DuplicatePolicy : byte
{
    None,
    Block,
    Last,
    First,
    Min,
    Max,
    Sum,
}

/// <summary>The settings of a series, as they are stored. The chunk size and encoding are only reported.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct SeriesHeader(
    long RetentionMs, long IgnoredMs, double IgnoredChange, int ChunkBytes, DuplicatePolicy Policy, byte Uncompressed)
{
    /// <summary>For a series whose header is missing.</summary>
    public static SeriesHeader Default => new(0, 0, 0, 4096, DuplicatePolicy.Block, 0);

    public bool IsValid =>
        RetentionMs >= 0 && IgnoredMs >= 0 && Policy is > DuplicatePolicy.None and <= DuplicatePolicy.Sum;

    /// <summary>For a new series.</summary>
    public static SeriesHeader Of(ModuleDefaults defaults) => new(
        defaults.RetentionMs, defaults.IgnoredMs, defaults.IgnoredChange, defaults.ChunkBytes,
        Enum.Parse<DuplicatePolicy>(defaults.DuplicatePolicy, ignoreCase: true), Uncompressed: 0);
}
