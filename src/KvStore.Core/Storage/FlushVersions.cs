using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>One flush. Every entry of its database at or below its version is absent.</summary>
/// <param name="Version">The flush version.</param>
/// <param name="Database">Null for all.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct FlushBound(VersionStamp Version, int? Database = null)
{
    /// <summary>Whether it applies to the database of a storage key.</summary>
    public bool AppliesTo(ReadOnlySpan<byte> name) => Database is not { } only || StorageKey.DatabaseOf(name) == only;
}

/// <summary>
/// The last flush of all databases, and the later flushes of single ones. Flushes merge in any order. Immutable.
/// </summary>
public sealed class FlushVersions : IEquatable<FlushVersions>
{
    /// <summary>Nothing was ever flushed.</summary>
    public static readonly FlushVersions None = new([]);

    private FlushVersions(IEnumerable<FlushBound> bounds)
    {
        Bounds = [.. bounds.OrderBy(static bound => bound.Database)];
        foreach (var (version, database) in Bounds)
        {
            if (database is null)
                OfAll = version;
            else
                HasDatabases = true;
            if (version > Newest)
                Newest = version;
        }
    }

    /// <summary>The flushes that no other covers: that of all databases first, and then by database.</summary>
    public ImmutableArray<FlushBound> Bounds { get; }

    /// <summary>The version of the last flush of all databases.</summary>
    public VersionStamp OfAll { get; }

    /// <summary>The version of the last flush of any kind.</summary>
    public VersionStamp Newest { get; }

    /// <summary>True if a single database was flushed after <see cref="OfAll"/>.</summary>
    public bool HasDatabases { get; }

    /// <summary>Merges some flushes.</summary>
    public static FlushVersions From(IEnumerable<FlushBound> flushes)
    {
        var last = flushes.GroupBy(static flush => flush.Database)
            .Select(static same => same.MaxBy(static flush => flush.Version)).ToList();
        var ofAll = last.Find(static flush => flush.Database is null).Version;
        return new(last.Where(flush => flush.Version > (flush.Database is null ? VersionStamp.None : ofAll)));
    }

    /// <summary>The version up to which the entries of a database are absent.</summary>
    public VersionStamp Of(int database)
    {
        var (low, high) = (0, Bounds.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Bounds[middle].Database == database)
                return Bounds[middle].Version;
            if (Bounds[middle].Database > database)
                high = middle;
            else
                low = middle + 1;
        }
        return OfAll;
    }

    /// <summary>The same for the database of a storage key.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public VersionStamp Of(ReadOnlySpan<byte> name) => HasDatabases ? Of(StorageKey.DatabaseOf(name)) : OfAll;

    /// <summary>Whether a flush would remove nothing more.</summary>
    public bool Covers(FlushBound flush) => flush.Version <= (flush.Database is { } database ? Of(database) : OfAll);

    /// <summary>Whether none of some other flushes would.</summary>
    public bool Covers(FlushVersions other) => other.Bounds.All(Covers);

    /// <summary>These and another flush.</summary>
    public FlushVersions With(FlushBound flush) => Covers(flush) ? this : From(Bounds.Add(flush));

    /// <summary>These without the flushes whose versions match.</summary>
    public FlushVersions Without(Func<VersionStamp, bool> matches) =>
        new(Bounds.Where(bound => !matches(bound.Version)));

    /// <inheritdoc/>
    public bool Equals(FlushVersions? other) => other is not null && Bounds.SequenceEqual(other.Bounds);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as FlushVersions);

    /// <inheritdoc/>
    public override int GetHashCode() => Newest.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() => string.Join(
        ", ",
        Bounds.Select(static bound => bound.Database is { } only ? $"{bound.Version} in {only}" : $"{bound.Version}")
            .DefaultIfEmpty("none"));
}
