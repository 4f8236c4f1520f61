using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.History.Replay;

/// <summary>A place in one node's log at which it had only whole transactions.</summary>
/// <param name="Log">The log.</param>
/// <param name="Last">The last item before the cut. An index of -1 is the place before a record.</param>
/// <param name="FromMs">The last time marker before it.</param>
/// <param name="UntilMs">No item after it was logged before this time.</param>
/// <param name="Map">The node's slot map.</param>
/// <param name="Applied">Its version vector.</param>
/// <param name="NextFlush">The flush in the next item, or None.</param>
internal sealed record LogCut(
    SourceLog Log, (LogPosition Record, int Index) Last, long FromMs, long UntilMs, SlotMap Map, VersionVector Applied,
    VersionStamp NextFlush)
{
    /// <summary>The replicas of its group.</summary>
    public required ReplicaRegistry Registry { get; init; }

    /// <summary>Whether the log had passed the moment before, and its clock was then set back.</summary>
    public bool RepeatsMoment { get; init; }

    public bool IsOfVoter => Registry.Find(Log.Bases[^1].Header.Replica)?.Votes != false;

    public bool HasApplied(VersionStamp mutation) => Applied[mutation.Incarnation].Clock >= mutation.Clock;

    /// <summary>Whether the other has mutations that this lacks. A snapshot may have dropped closed origins.</summary>
    public bool IsBehind(LogCut other) => other.Applied.Marks.ToArray().Any(origin =>
        !origin.Value.IsClosed && Applied[origin.Key] is { IsClosed: false } own && own.Number < origin.Value.Number);
}
