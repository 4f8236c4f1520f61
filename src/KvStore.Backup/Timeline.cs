using KvStore.Core.Versioning;
using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup;

/// <summary>A period in which every moment can be restored, both ends included.</summary>
public sealed record RestorableSpan(DateTimeOffset From, DateTimeOffset To);

/// <summary>A flush of one database, or with null of all.</summary>
public sealed record ListedFlush(DateTimeOffset At, int? Database);

/// <summary>The moments that the histories of some nodes can restore; see <see cref="MomentBackup"/>.</summary>
public sealed class Timeline
{
    /// <summary>Progress is reported once for this many bytes.</summary>
    private const int ReportBytes = 1 << 20;

    private readonly List<SourceSurvey> _nodes;
    private readonly List<(long TimeMs, int? Database, Dictionary<string, VersionStamp> ByGroup)> _flushes = [];

    private Timeline(List<SourceSurvey> nodes)
    {
        _nodes = nodes;
        Spans = FindSpans();
        FindFlushes();
        Flushes = [.. _flushes.Select(static f => new ListedFlush(TimeOf(f.TimeMs), f.Database)).Distinct()];
    }

    /// <summary>The periods that every group covers, oldest first.</summary>
    public IReadOnlyList<RestorableSpan> Spans { get; private set; }

    /// <summary>The flushes, oldest first. As a moment, the time of each means exactly "before that flush".</summary>
    public IReadOnlyList<ListedFlush> Flushes { get; }

    /// <summary>The missing, damaged or unreachable files that were noticed, each with its source.</summary>
    public IEnumerable<string> Problems =>
        _nodes.SelectMany(static node => node.Log.Problems).Distinct(StringComparer.Ordinal);

    /// <summary>For the sources of a running cluster, warns of each replica that is not among them.</summary>
    internal IEnumerable<string> Absences => _nodes.SelectMany(static node => node.Replicas)
        .Except(_nodes.Select(static node => node.Log.Name), StringComparer.Ordinal)
        .Select(static name => $"{name} is away, so its FLUSHDBs are not listed");

    /// <summary>Reads the oldest snapshot and the log of each source.</summary>
    public static Task<Timeline> ReadAsync(
        IEnumerable<IHistorySource> sources, CancellationToken cancellation = default) =>
        ReadAsync(sources, momentMs: null, progress: null, cancellation);

    internal static async Task<Timeline> ReadAsync(
        IEnumerable<IHistorySource> sources, long? momentMs, Action<string>? progress, CancellationToken cancellation)
    {
        var total = 0L;
        var nodes = sources.Select(source => new SourceSurvey(new(source, OnRead, cancellation), momentMs)).ToList();
        foreach (var node in nodes)
            await node.ReadAsync();
        return new(nodes);

        void OnRead(int bytes)
        {
            total += bytes;
            if (total % ReportBytes < bytes)
                progress?.Invoke($"{total} bytes of history read");
        }
    }

    /// <summary>Makes the last span reach the end of every stopped group's log, and returns its end.</summary>
    internal DateTimeOffset? ExtendToLatest()
    {
        var lastMs = _nodes.Select(HighestMs).DefaultIfEmpty().Max();
        foreach (var node in _nodes)
        {
            // An idle group logs no markers. And after a clock was set back, a log ends before its highest time.
            var isFinal = node.Log.IsStopped && !_nodes.Exists(
                other => other.Group == node.Group && other.EndMs > node.EndMs + SourceSurvey.ToleranceMs);
            node.ExtendTo(isFinal ? lastMs : HighestMs(node));
        }
        Spans = FindSpans();
        return Spans is [.., var last] ? last.To : null;

        static long HighestMs(SourceSurvey node) => node.Spans.Select(static span => span.ToMs).DefaultIfEmpty().Max();
    }

    /// <summary>A problem that may hide moments after a time; null if there is none.</summary>
    internal string? ProblemAfter(DateTimeOffset time) => _nodes
        .Where(node => !(node.Log.ArchivedUntilMs < time.ToUnixTimeMilliseconds()))
        .Select(static node => node.EndProblem).FirstOrDefault(static problem => problem is not null);

    /// <summary>The problems of the sources whose history is not unbroken from a time to its end.</summary>
    internal IEnumerable<string> ProblemsSince(DateTimeOffset time) => _nodes
        .Where(node => node.EndProblem is not null || node.Spans is not [.., var last] || TimeOf(last.FromMs) > time)
        .SelectMany(static node => node.Log.Problems);

    /// <summary>Warns of the stopped groups whose logs do not end with the latest moment.</summary>
    internal IEnumerable<string> UnevenEnds(long latestMs) =>
        from ends in _nodes.Where(static node => node.Log.IsStopped && node.Group is not null && node.EndMs != 0)
            .GroupBy(static node => node.Group, static node => node.EndMs, StringComparer.Ordinal)
        let endMs = ends.Max()
        where endMs > latestMs || endMs < latestMs - SourceSurvey.ToleranceMs
        select $"the log of group {ends.Key} ends at {MomentText.Of(TimeOf(endMs))}; "
            + (endMs > latestMs ? "its writes after the moment are left out" : "it counts as idle since then");

    /// <summary>The listed time of the flush that any node logged at a time; null if there is none.</summary>
    internal long? FlushAt(long timeMs)
    {
        var logged = _nodes.SelectMany(static node => node.Flushes).Where(flush => flush.TimeMs == timeMs).ToList();
        return _flushes
            .Where(flush => timeMs - flush.TimeMs <= SourceSurvey.ToleranceMs
                && logged.Exists(one => flush.ByGroup.ContainsValue(one.Version)))
            .Max(static flush => (long?)flush.TimeMs);
    }

    /// <summary>The sources that have no history up to a time.</summary>
    internal IEnumerable<string> BeginningAfter(DateTimeOffset time) =>
        _nodes.Where(node => !node.Spans.Exists(span => TimeOf(span.FromMs) <= time)).Select(static n => n.Log.Name);

    /// <summary>Whether a group's part of the flush at a listed time is known.</summary>
    internal bool HasFlushed(string group, long flushMs) =>
        _flushes.Exists(flush => flush.TimeMs == flushMs && flush.ByGroup.ContainsKey(group));

    /// <summary>Each node's cuts up to the moment for which this was read, or up to its flush.</summary>
    internal List<(string Group, List<LogCut> Cuts)> CutsAt(long? flushMs)
    {
        var flushes = _flushes.Where(f => f.TimeMs == flushMs).SelectMany(static f => f.ByGroup.Values).ToList();
        return [.. _nodes.Where(static n => n.Group is not null).Select(n => (n.Group!, n.CutsBefore(flushes)))];
    }

    private static DateTimeOffset TimeOf(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    private List<RestorableSpan> FindSpans()
    {
        var all = _nodes.SelectMany(static node => node.Spans.Select(span => (node.Group, Span: span))).ToList();
        var edges = all.SelectMany(static s => (long[])[s.Span.FromMs, s.Span.ToMs + 1]).Distinct().Order().ToList();
        List<RestorableSpan> spans = [];
        foreach (var (fromMs, untilMs) in edges.Zip(edges.Skip(1)))
        {
            var covering = all.FindAll(s => s.Span.FromMs <= fromMs && fromMs <= s.Span.ToMs);
            if (!covering.Exists(s => s.Span.Owners.All(owner => covering.Exists(other => other.Group == owner))))
                continue;
            if (spans is [.., var last] && last.To == TimeOf(fromMs - 1))
                spans[^1] = last with { To = TimeOf(untilMs - 1) };
            else
                spans.Add(new(TimeOf(fromMs), TimeOf(untilMs - 1)));
        }
        return spans;
    }

    // One flush reaches each node at its own time, and has a version in each group.
    private void FindFlushes()
    {
        var all = _nodes.SelectMany(static node => node.Flushes.Select(flush => (flush, node.Group ?? "")))
            .OrderBy(static logged => logged.flush.TimeMs).DistinctBy(static logged => logged.flush.Version);
        foreach (var ((timeMs, version, database), group) in all)
        {
            var last = _flushes.FindLast(flush => flush.Database == database);
            if (last.ByGroup is null || timeMs - last.TimeMs > SourceSurvey.ToleranceMs
                || !last.ByGroup.TryAdd(group, version))
                _flushes.Add((timeMs, database, new(StringComparer.Ordinal) { [group] = version }));
        }
    }
}
