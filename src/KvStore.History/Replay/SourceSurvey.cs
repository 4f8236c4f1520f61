using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.History.Replay;

/// <summary>Times that a node covers, both inclusive, and the groups that then owned keys.</summary>
internal sealed record CoveredSpan(long FromMs, long ToMs, string[] Owners);

/// <summary>One pass over a node's log, for its covered times, its flushes, and its cuts near a moment.</summary>
internal sealed class SourceSurvey(SourceLog log, long? momentMs)
{
    /// <summary>How far a cut may be from its moment: enough for a backfill, or for a slot map to spread.</summary>
    public const long ToleranceMs = 2_000;

    /// <summary>The newest are kept. A test suite may flush all day.</summary>
    private const int MaxFlushes = 10_000;

    private readonly List<LogCut> _cuts = [];
    private readonly FlushFinder _finder = new();
    private LoggedState _state = new();
    private (LogPosition Record, int Index) _last;
    private (SlotMap? Map, string[] Names) _owners = (null, []);
    private string? _group;

    // 0 until the process has logged a marker.
    private long _markerMs;
    private long _wholeUntilMs;
    private long _lastMarkerMs;
    private bool _repeatsMoment;
    private bool _isEndRead;

    public SourceLog Log => log;

    /// <summary>A folder never changes its group, so any map of its log may name it. Null if it has no keys.</summary>
    public string? Group => log.Group ?? _group ?? (_state.Map.Epoch == 0 ? SlotMap.DefaultGroup : null);

    /// <summary>The last time that its last process is known to have run; 0 if it logged no marker.</summary>
    public long EndMs { get; private set; }

    /// <summary>The names of its group's replicas at the end of its log.</summary>
    public IEnumerable<string> Replicas => _state.Registry.Current.Select(static replica => replica.Name);

    /// <summary>Why the end of its log is unknown; null if it was read, whatever is wrong before it.</summary>
    public string? EndProblem => _isEndRead && !log.LacksLastHeader ? null : log.Problems.LastOrDefault();

    public List<CoveredSpan> Spans { get; } = [];

    public Queue<(long TimeMs, VersionStamp Version, int? Database)> Flushes { get; private set; } = [];

    public async Task ReadAsync()
    {
        await log.TryAsync(log.ListAsync);
        // After a missing or damaged file, the history begins again with the next snapshot.
        foreach (var from in log.Bases.Where(from => !_isEndRead && from.Position > _last.Record))
            _isEndRead = await log.TryAsync(() => ReadAsync(from));
    }

    /// <summary>Lets the end of an intact log cover the times up to a later one.</summary>
    public void ExtendTo(long timeMs)
    {
        if (EndMs == 0 || timeMs <= EndMs || EndProblem is not null)
            return;
        _markerMs = EndMs;
        EndInterval(timeMs + 1);
    }

    /// <summary>The cuts up to the moment, or up to one of its flushes; none if the node does not cover it.</summary>
    public List<LogCut> CutsBefore(IReadOnlyCollection<VersionStamp> flushes)
    {
        var last = _cuts.FindIndex(cut => flushes.Contains(cut.NextFlush));
        if (last >= 0)
            return _cuts[..(last + 1)];
        // It may have logged the flush without a marker, or during a gap, where there is no cut.
        var untilMs = flushes.Count > 0 ? momentMs - 1 : momentMs;
        return Spans.Exists(span => span.FromMs <= momentMs && momentMs <= span.ToMs)
            ? _cuts.FindAll(cut => cut.FromMs <= untilMs && !flushes.Any(cut.HasApplied))
            : [];
    }

    private async Task ReadAsync(ReplayBase from)
    {
        var state = new LoggedState();
        await log.ReadSnapshotAsync(from, state.ApplyFromSnapshot);
        (_state, _markerMs, _wholeUntilMs, _group) = (state, state.SnapshotEndMs, 0, state.Group ?? _group);
        _last = (from.Position, -1);
        await log.ReadAsync(from.Position, from.Header.Replica, OnItem, OnProcessEnd);
    }

    private bool OnItem(LogItem item, LogPosition record, int index)
    {
        if (item is TimeItem time)
        {
            // The clock may have been set back.
            EndInterval(Math.Max(time.UnixMs, _markerMs));
            _repeatsMoment |= time.UnixMs < _lastMarkerMs && time.UnixMs <= momentMs && momentMs <= _lastMarkerMs;
            _markerMs = _lastMarkerMs = time.UnixMs;
        }
        else if (item is SlotMapItem)
        {
            TryCut(_markerMs, VersionStamp.None);
        }
        else if (item is TruncationItem { IsLast: true } step)
        {
            Flushes = new(Flushes.Where(flush => !step.Drops(flush.Version.Incarnation, flush.Version.Clock)));
        }
        else if (_finder.In(item) is [_, ..] flushes && _state.IsLoaded && _markerMs != 0)
        {
            Array.ForEach(flushes, OnFlush);
        }
        _state.Apply(item);
        if (item is SlotMapItem or RegistryItem)
            _group = _state.Group ?? _group;
        _last = (record, index);
        return true;
    }

    private void OnFlush(FlushMarkerItem flush)
    {
        TryCut(_markerMs, flush.First);
        Flushes.Enqueue((_markerMs, flush.First, flush.Database));
        if (Flushes.Count > MaxFlushes)
            Flushes.Dequeue();
    }

    private void OnProcessEnd(long aliveMs)
    {
        EndInterval(Math.Max(_markerMs, aliveMs) + 1);
        EndMs = _markerMs == 0 ? 0 : Math.Max(_markerMs, aliveMs);
        (_markerMs, _wholeUntilMs) = (0, 0);
    }

    private void EndInterval(long untilMs)
    {
        TryCut(untilMs, VersionStamp.None);
        var fromMs = Math.Max(_markerMs, _state.SnapshotEndMs);
        var toMs = Math.Min(untilMs, _wholeUntilMs + ToleranceMs) - 1;
        if (_markerMs == 0 || _wholeUntilMs == 0 || !_state.IsLoaded || fromMs > toMs)
            return;
        if (!ReferenceEquals(_owners.Map, _state.Map))
            _owners = (_state.Map, CutChoice.OwnersIn(_state.Map));
        if (Spans is [.., var span] && span.ToMs + 1 == fromMs && span.Owners.AsSpan().SequenceEqual(_owners.Names))
            Spans[^1] = span with { ToMs = toMs };
        else
            Spans.Add(new(fromMs, toMs, _owners.Names));
    }

    private void TryCut(long untilMs, VersionStamp nextFlush)
    {
        if (_markerMs == 0 || untilMs <= _state.SnapshotEndMs || !_state.HasOnlyWholeTransactions)
            return;
        _wholeUntilMs = untilMs;
        if (untilMs + ToleranceMs > momentMs && _markerMs - ToleranceMs <= momentMs)
        {
            _cuts.Add(new(log, _last, _markerMs, untilMs, _state.Map, _state.Applied, nextFlush)
            {
                Registry = _state.Registry,
                RepeatsMoment = _repeatsMoment,
            });
        }
    }
}
