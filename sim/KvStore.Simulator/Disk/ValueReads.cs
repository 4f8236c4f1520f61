using KvStore.Core.Log;

namespace KvStore.Simulator.Disk;

/// <summary>The times and faults of one disk's reads of cold values. They have a random of their own.</summary>
internal sealed class ValueReads(Random random)
{
    private static readonly TimeSpan MaxSlow = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxHung = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _badPlaces = new(StringComparer.Ordinal);

    /// <summary>The probability that a read in the background is slow.</summary>
    public double Slow { get; set; }

    /// <summary>The probability that one hangs. That explains no error, since its command only waits.</summary>
    public double Hung { get; set; }

    /// <summary>The probability that a read fails or returns wrong bytes.</summary>
    public double Bad { get; set; }

    /// <summary>The reads that failed or returned wrong bytes, also because of bit rot.</summary>
    public long BadCount { get; private set; }

    /// <summary>Whether an error names the place of such a read.</summary>
    public bool Explains(string error) => _badPlaces.Any(place => error.Contains(place, StringComparison.Ordinal));

    public TimeSpan DrawLatency(DiskFaults faults) => TimeSpan.FromTicks(
        random.NextInt64(faults.MinLatency.Ticks, faults.MaxLatency.Ticks + 1)
        + (random.NextDouble() < Slow ? random.NextInt64(MaxSlow.Ticks) : 0)
        + (Hung > 0 && random.NextDouble() < Hung ? random.NextInt64(MaxHung.Ticks) : 0));

    /// <summary>Applies the faults to bytes that were just read.</summary>
    /// <exception cref="IOException">The read fails.</exception>
    public void Disturb(MountedFile file, long offset, Span<byte> bytes)
    {
        var isBad = !bytes.IsEmpty && random.NextDouble() < Bad;
        if (!isBad && file.Content.RotsIn(offset, bytes.Length).Count == 0)
            return;
        BadCount++;
        _badPlaces.Add($"{file.Name.Replace(LogFormat.Unfinished, "", StringComparison.Ordinal)}, offset {offset}:");
        if (!isBad)
            return;
        bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
        if (random.Next(2) == 0)
            throw new IOException("Input/output error");
    }
}
