namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The last mutation that each leader had when it answered a connection's forwarded writes, for WAIT.
/// </summary>
public sealed class ForwardedWrites
{
    /// <summary>Beyond this many changes of leader, the oldest writes have long been replicated or lost.</summary>
    private const int MaxLeaders = 16;

    private readonly List<(IncarnationId Leader, long Number)> _marks = [];

    internal IReadOnlyList<(IncarnationId Leader, long Number)> Marks => _marks;

    /// <summary>Records an answered write.</summary>
    public void Note(IncarnationId leader, long number)
    {
        for (var at = _marks.Count - 1; at >= 0; at--)
        {
            if (_marks[at].Leader != leader)
                continue;
            number = Math.Max(number, _marks[at].Number);
            _marks.RemoveAt(at);
        }
        if (_marks.Count == MaxLeaders)
            _marks.RemoveAt(0);
        _marks.Add((leader, number));
    }
}
