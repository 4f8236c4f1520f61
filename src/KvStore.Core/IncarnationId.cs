namespace KvStore.Core;

/// <summary>
/// The identity of one start of a replica, under which it numbers the mutations that it accepts: an origin in version
/// vectors, and the second half of a version. It is drawn at random at every start of a process, and a rebuild begins
/// another.
/// </summary>
/// <param name="Value">The number, as every format has it; 0 stands for none.</param>
public readonly record struct IncarnationId(ulong Value) : IComparable<IncarnationId>, ISpanFormattable
{
    /// <summary>Stands for none.</summary>
    public static IncarnationId None => default;

    /// <summary>The origin of the mutations that a database commits by consensus. No process has it.</summary>
    /// <param name="generation">The database.</param>
    public static IncarnationId OfCommits(ulong generation) => new(generation ^ 0xC0AA_17ED_C0AA_17ED);

    /// <summary>By number, below <paramref name="right"/>.</summary>
    public static bool operator <(IncarnationId left, IncarnationId right) => left.Value < right.Value;

    /// <summary>By number, above <paramref name="right"/>.</summary>
    public static bool operator >(IncarnationId left, IncarnationId right) => left.Value > right.Value;

    /// <summary>By number, not above <paramref name="right"/>.</summary>
    public static bool operator <=(IncarnationId left, IncarnationId right) => left.Value <= right.Value;

    /// <summary>By number, not below <paramref name="right"/>.</summary>
    public static bool operator >=(IncarnationId left, IncarnationId right) => left.Value >= right.Value;

    /// <inheritdoc/>
    public int CompareTo(IncarnationId other) => Value.CompareTo(other.Value);

    /// <summary>The number in decimal.</summary>
    public override string ToString() => Value.ToString(null, null);

    /// <summary>The number in a format of <see cref="ulong"/>'s.</summary>
    public string ToString(string? format, IFormatProvider? formatProvider) => Value.ToString(format, formatProvider);

    /// <inheritdoc/>
    public bool TryFormat(
        Span<char> destination, out int charsWritten, ReadOnlySpan<char> format, IFormatProvider? provider) =>
        Value.TryFormat(destination, out charsWritten, format, provider);
}
