using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup;

/// <summary>Chooses the cuts of a moment, and says how far they can be trusted.</summary>
internal sealed class MomentChoice(IReadOnlyList<IHistorySource> sources)
{
    /// <summary>Keeps an error to a few lines.</summary>
    private const int MaxListed = 3;

    private readonly HashSet<SourceLog> _unreadable = [];
    private List<(string Group, List<LogCut> Cuts)> _nodes = [];
    private Timeline _timeline = null!;
    private bool _isLatest;

    public DateTimeOffset Time { get; private set; }

    /// <summary>Whether the moment is just before a flush.</summary>
    public bool IsFlush { get; private set; }

    /// <summary>By group.</summary>
    public Dictionary<string, LogCut> Cuts { get; private set; } = [with(StringComparer.Ordinal)];

    /// <summary>Why the cuts may not be the state that was asked for.</summary>
    public IEnumerable<string> Doubts => Cuts.SelectMany(pair => DoubtsOf(pair.Key, pair.Value));

    public IEnumerable<string> Warnings =>
        _timeline.Problems.Concat(_isLatest ? _timeline.UnevenEnds(TimeMs) : []).Concat(Doubts).Concat(Unflushed);

    private IEnumerable<string> Unflushed =>
        from name in Cuts.Keys
        where IsFlush && !_timeline.HasFlushed(name, TimeMs)
        select $"group {name} has no record of this flush; if its keys stay missing, restore an earlier time";

    private long TimeMs => Time.ToUnixTimeMilliseconds();

    /// <summary>Reads the logs and chooses. A null moment is the latest.</summary>
    public async Task SurveyAsync(DateTimeOffset? moment, Action<string>? progress, CancellationToken cancellation)
    {
        _isLatest = moment is null;
        Time = moment ?? LatestOf(await Timeline.ReadAsync(sources, momentMs: null, progress, cancellation));
        _timeline = await Timeline.ReadAsync(sources, TimeMs, progress, cancellation);
        if (_isLatest)
            _timeline.ExtendToLatest();
        var flushMs = _isLatest ? null : _timeline.FlushAt(TimeMs);
        if (flushMs < TimeMs)
        {
            // A survey keeps only the cuts near its moment.
            await SurveyAsync(DateTimeOffset.FromUnixTimeMilliseconds(flushMs.Value), progress, cancellation);
            return;
        }
        (IsFlush, _nodes) = (flushMs is not null, _timeline.CutsAt(flushMs));
        Choose();
    }

    /// <summary>Replaces a group's unreadable cut by another node's, which must have all its writes.</summary>
    public void Replace(string group)
    {
        var failed = Cuts[group];
        _unreadable.Add(failed.Log);
        Choose();
        if (Cuts.TryGetValue(group, out var other) && other.IsBehind(failed))
            throw Refusal($"{failed.Log.Name} cannot be read, and {other.Log.Name} lacks some of its writes");
    }

    private static DateTimeOffset LatestOf(Timeline timeline) => timeline.Spans switch
    {
        // Damage must not silently make the latest moment an earlier one.
        [.., var last] when timeline.ProblemAfter(last.To) is { } problem => throw new BackupException(
            $"the end of the history is uncertain: {problem}; it is readable until {MomentText.Of(last.To)}"),
        _ => timeline.ExtendToLatest()
            ?? throw new BackupException(string.Join("; ", timeline.Problems.Prepend("no moment can be restored"))),
    };

    private void Choose()
    {
        var readable = _nodes.FindAll(node => !node.Cuts.Exists(cut => _unreadable.Contains(cut.Log)));
        Cuts = CutChoice.Make(readable, out var obstacle) ?? throw Refusal(obstacle);
    }

    private IEnumerable<string> DoubtsOf(string group, LogCut cut)
    {
        // A partitioned node looks idle, but half of the voters intersect every majority. Folders are the user's
        // choice, and an archive has one node of each group.
        var covering = _nodes.Count(node => node.Group == group && node.Cuts is [.., { IsOfVoter: true }]);
        if (2 * covering < cut.Registry.VotingNodes && sources.Any(static source => source.IsRunningNode))
        {
            yield return $"the moment is in the history of only {covering} of the {cut.Registry.VotingNodes} voters "
                + $"of group {group}, so {cut.Log.Name} may lack acknowledged writes";
        }
        // Both sides of a partition take writes at level one, and a cut has only one side's.
        var ahead = _nodes.Where(node => node.Group == group)
            .Select(node => node.Cuts.FindLast(other => other.FromMs + SourceSurvey.ToleranceMs <= TimeMs))
            .FirstOrDefault(other => other is not null && cut.IsBehind(other));
        if (ahead is not null)
            yield return $"{cut.Log.Name} lacked writes that {ahead.Log.Name} had, as during a network partition";
        if (cut.RepeatsMoment && !IsFlush && !_isLatest)
            yield return $"the clock of {cut.Log.Name} was set back, and this is the last occurrence of that time";
    }

    private BackupException Refusal(string obstacle)
    {
        var spans = _timeline.Spans.TakeLast(MaxListed)
            .Select(static span => $"from {MomentText.Of(span.From)} to {MomentText.Of(span.To)}");
        string[] parts =
        [
            $"cannot restore {MomentText.Of(Time)}: {obstacle}",
            .. _timeline.Problems.Take(MaxListed),
            _timeline.Spans.Count == 0 ? "no moment can be restored" : $"there is history {string.Join(", ", spans)}",
        ];
        return new(string.Join("; ", parts));
    }
}
