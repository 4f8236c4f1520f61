using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <content>
/// What level linearizable needs to know of a question: which keys a majority has promised, and of which it is certain
/// that no write is under way.
/// </content>
public sealed partial class QuorumRound
{
    // For each voter that has refused some of the written keys, their positions.
    private readonly Dictionary<ReplicaId, IReadOnlyList<int>> _refusals = [];

    // How many voters have refused the key that most have refused.
    private int _mostRefusals;

    /// <summary>
    /// Of a question what the voters are to promise; of what they are to hold the ballot that has ended with it.
    /// </summary>
    internal Ballot Ballot { get; set; }

    /// <summary>Whether the voters are asked for a promise as well.</summary>
    internal bool AsksForPromise { get; init; }

    /// <summary>The voters' when the promise was asked for: it counts among these.</summary>
    internal ulong Epoch { get; set; }

    /// <summary>
    /// Commands may look at what has come: the voters have answered, or those that have not are not waited for.
    /// </summary>
    internal bool IsSettled { get; set; }

    /// <summary>Its coordinator writes nothing more under its ballot.</summary>
    internal bool HasEnded { get; set; }

    /// <summary>What its commands have written is to be held by this; null before they have.</summary>
    internal QuorumRound? Hold { get; set; }

    /// <summary>Keys under its ballot of which nothing was written.</summary>
    internal List<byte[]> Released { get; } = [];

    /// <summary>
    /// Keys of commands that were executed under its ballot, but for those of which it is known that nothing was
    /// written. What was may have been replaced since.
    /// </summary>
    internal HashSet<byte[]> Executed { get; } = new(BytesComparer.Instance);

    /// <summary>
    /// Keys that were collections here when the voters were asked, or of which a voter has sent a member.
    /// </summary>
    internal HashSet<byte[]> Collections { get; } = new(BytesComparer.Instance);

    internal int Answers => _answers.Count;

    /// <summary>The greatest limit of the ballots of others that are in the way; 0 for none.</summary>
    internal ulong Obstacle =>
        _answers.Values
            .SelectMany(static a => a.Promises)
            .Where(static p => !p.IsGiven)
            .Max(static p => (ulong?)p.Limit)
            ?? 0;

    /// <summary>Whether so many voters have refused a written key that the others are no majority.</summary>
    internal bool IsOutvoted => Size - _mostRefusals < Needed(ConsistencyLevel.Quorum);

    /// <summary>
    /// Counts a voter's acknowledgement for all keys but the refused ones. Each key needs a majority of its own, since
    /// the keys of one ballot may have been promised by different majorities.
    /// </summary>
    internal void Acknowledge(RegisteredReplica voter, IReadOnlyList<int> refused)
    {
        if (HasAnswered(voter))
            return;
        Answer(voter, []);
        if (refused.Count == 0)
            return;
        _refusals[voter.ReplicaId] = refused;
        _mostRefusals = _refusals.Values
            .SelectMany(static positions => positions.Distinct())
            .CountBy(static position => position)
            .Max(static refusals => refusals.Value);
    }

    /// <summary>Why it has not come to a command, as a part of an error line.</summary>
    public string DescribeRefusal()
    {
        var needed = Needed(ConsistencyLevel.Quorum);
        return _answers.Count < needed
            ? $"needed replies from {needed} of {Size} voters, got: {DescribeAnswers()}"
            : $"needed promises from {needed} of {Size} voters, but other nodes are contending for the keys";
    }

    /// <summary>Whether a majority has promised a key.</summary>
    internal bool IsPromised(int key) =>
        _answers.Values.Count(a => a.Promises.Count > 0 && a.Promises[key].IsGiven) >= Needed(ConsistencyLevel.Quorum);

    /// <summary>
    /// Whether a majority has a version of a key on its disks, or a newer one, and no write under way that it does not
    /// know of: then every later write builds on it.
    /// </summary>
    internal bool IsDecided(int key, VersionStamp version) =>
        _answers.Values.Count(
            a => a.Versions[key] >= version && (a.Promises.Count == 0 || a.Promises[key].Limit == 0))
            >= Needed(ConsistencyLevel.Quorum);
}
