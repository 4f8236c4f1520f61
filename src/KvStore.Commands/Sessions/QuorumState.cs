using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Sessions;

/// <summary>A connection's progress through the phases of a quorum. Used on the store's turn.</summary>
internal sealed class QuorumState
{
    private UnconfirmedRun? _unconfirmed;

    /// <summary>The latest read phase of the current batch; null before the first.</summary>
    public ReadPhase? Read { get; set; }

    /// <summary>The read phase that covers a request of the batch; null if none does.</summary>
    public ReadPhase? PhaseOf(int request, ConsistencyLevel level) =>
        Read is { } read && read.Level == level && request < read.End ? read : null;

    /// <summary>Another batch begins, whose requests are numbered from 0 again.</summary>
    public void BeginBatch() => Read = null;

    /// <summary>Notes that a request of <see cref="Read"/> runs, so that the write phase includes it.</summary>
    public void NoteRun(int request, bool writes)
    {
        var (first, count) = Read!.KeysOf(request);
        var before = _unconfirmed.GetValueOrDefault();
        // With CLIENT REPLY OFF, the earlier commands may belong to an earlier phase.
        var begin = ReferenceEquals(before.Read, Read) ? before.FirstKey : first;
        _unconfirmed = new(Read, begin, first + count - begin, before.Commands + 1, before.HasWritten || writes);
    }

    /// <summary>Hands the commands that have run to the write phase; null if there are none.</summary>
    public UnconfirmedRun? TakeUnconfirmed()
    {
        var run = _unconfirmed;
        _unconfirmed = null;
        return run;
    }
}

/// <summary>Commands that have run and await their write phase.</summary>
/// <param name="Read">Their read phase.</param>
/// <param name="FirstKey">Their first key in its round.</param>
/// <param name="KeyCount">The number of their keys.</param>
/// <param name="Commands">The number of commands.</param>
/// <param name="HasWritten">Whether any may have written.</param>
internal readonly record struct UnconfirmedRun(
    ReadPhase Read, int FirstKey, int KeyCount, int Commands, bool HasWritten);

/// <summary>The read phase of consecutive requests of a batch.</summary>
/// <param name="Round">The round, which other connections may share.</param>
/// <param name="Level">Decides how many voters must answer.</param>
/// <param name="Begin">The first request.</param>
/// <param name="FirstKeys">Each request's first key in the round, followed by the end of the last one's keys.</param>
/// <param name="StartedAt">The timestamp of the first attempt.</param>
/// <param name="Contention">The competing ballots met so far; null below level linearizable.</param>
internal sealed record ReadPhase(
    QuorumRound Round,
    ConsistencyLevel Level,
    int Begin,
    IReadOnlyList<int> FirstKeys,
    long StartedAt,
    Contention? Contention) : ISuspension
{
    /// <inheritdoc/>
    public bool IsOver => Round.IsOver(Level);

    /// <summary>The first request that it does not cover.</summary>
    public int End => Begin + FirstKeys.Count - 1;

    public int KeyCount => FirstKeys[^1] - FirstKeys[0];

    public (int First, int Count) KeysOf(int request)
    {
        var at = request - Begin;
        return (FirstKeys[at], FirstKeys[at + 1] - FirstKeys[at]);
    }
}

/// <summary>The write phase for which the replies of a batch wait.</summary>
/// <param name="Round">The round.</param>
/// <param name="Level">Decides how many voters must acknowledge.</param>
/// <param name="Confirmed">To be called when enough of them have.</param>
public sealed record WritePhase(QuorumRound Round, ConsistencyLevel Level, Action Confirmed)
{
    /// <summary>True when enough voters have acknowledged, or the round has failed.</summary>
    public bool IsOver => Round.IsOver(Level);
}
