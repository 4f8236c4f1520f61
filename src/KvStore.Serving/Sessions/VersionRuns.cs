using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Sessions;

/// <summary>Versions that one node has stamped without a gap.</summary>
/// <param name="First">The first of them.</param>
/// <param name="LastClock">The clock of the last.</param>
internal readonly record struct VersionRun(VersionStamp First, ulong LastClock)
{
    public VersionRun(VersionStamp only)
        : this(only, only.Clock)
    {
    }

    public bool Contains(VersionRun other) =>
        other.First.Incarnation == First.Incarnation && other.First.Clock >= First.Clock
        && other.LastClock <= LastClock;

    /// <summary>This run with one more version; null if that would leave a gap.</summary>
    public VersionRun? With(VersionStamp version) =>
        Contains(new(version)) ? this
        : version == First with { Clock = LastClock + 1 } ? this with { LastClock = version.Clock }
        : null;
}

/// <summary>
/// The versions that a forwarded request has written, by which its caller recognises those changes for NOLOOP.
/// <code>runs = { incarnation 8, first clock 8, last clock 8 }</code>
/// </summary>
internal sealed class VersionRuns
{
    /// <summary>A request has about one run for each turn. Any further writes get a needless invalidation.</summary>
    private const int MaxRuns = 256;

    private readonly List<VersionRun> _runs = [];

    public static VersionRuns Read(ref ByteReader from)
    {
        var read = new VersionRuns();
        while (!from.IsEmpty && read._runs.Count < MaxRuns)
        {
            var incarnation = from.Incarnation();
            read._runs.Add(new(new(from.UInt64(), incarnation), from.UInt64()));
        }
        from.End();
        return read;
    }

    public void Add(VersionStamp version)
    {
        if (_runs is [.., var last] && last.With(version) is { } longer)
            _runs[^1] = longer;
        else if (_runs.Count < MaxRuns)
            _runs.Add(new(version));
    }

    public bool Contains(VersionRun versions) => _runs.Exists(run => run.Contains(versions));

    public void Write(ByteWriter to)
    {
        foreach (var (first, lastClock) in _runs)
        {
            to.Incarnation(first.Incarnation);
            to.UInt64(first.Clock);
            to.UInt64(lastClock);
        }
    }
}
