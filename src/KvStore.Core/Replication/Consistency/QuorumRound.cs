using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// One question to the voters, for all commands that wait when it leaves. A command waits until enough of them have
/// answered, or the time is up. It knows no messages and no clock.
/// </summary>
public sealed partial class QuorumRound
{
    /// <summary>Keys of one question; a command with more can't be asked about at level linearizable.</summary>
    public const int MaxKeys = 16 * 1024;

    private const long MaxKeyBytes = 256 * 1024;

    // The first is null: the flush version.
    private readonly List<byte[]?> _keys = [null];
    private readonly HashSet<byte[]> _held = new(BytesComparer.Instance);
    private readonly Dictionary<ReplicaId, VoterAnswer> _answers = [];

    internal QuorumRound(bool isRead) => IsRead = isRead;

    /// <summary>Why it came to nothing, as an error line; null while it has not.</summary>
    public string? Failure { get; internal set; }

    /// <summary>
    /// Whether commands should ask in a round of their own: an answer names every key, in one message.
    /// </summary>
    public bool IsFull => _keys.Count >= MaxKeys || Bytes >= MaxKeyBytes;

    /// <summary>How many keys it is about, the flush version included.</summary>
    public int Count => _keys.Count;

    /// <summary>Another for each registry that it is asked under, so that no answer of an earlier one counts.</summary>
    internal long Id { get; private set; }

    /// <summary>Whether it asks for what is held; else it asks to hold.</summary>
    internal bool IsRead { get; }

    /// <summary>The most that a command which waits for it asks for.</summary>
    internal ConsistencyLevel Level { get; private set; }

    /// <summary>Bytes of the keys, and of the values that go with them.</summary>
    internal long Bytes { get; private set; }

    internal IReadOnlyList<byte[]?> Keys => _keys;

    internal IReadOnlyList<RegisteredReplica> Voters { get; private set; } = [];

    /// <summary>How many there are, those included that have not registered yet.</summary>
    internal int Size { get; private set; }

    /// <summary>The registry that says who they are; 0 before they are asked.</summary>
    internal ulong Registry { get; private set; }

    /// <summary>Under which incarnation the coordinator asks.</summary>
    internal IncarnationId Origin { get; set; }

    /// <summary>Its last mutation that counts.</summary>
    internal long Number { get; set; }

    /// <summary>Why running voters did not answer, for its error; see <see cref="Electorate.Pending"/>.</summary>
    internal string? PendingVoters { get; set; }

    internal long UntilMs { get; set; }

    internal long RepeatMs { get; set; }

    internal bool IsDone => IsOver(Level);

    /// <summary>
    /// Whether a command goes on: as many voters have answered as it asks for, or the round has failed.
    /// </summary>
    public bool IsOver(ConsistencyLevel level) =>
        Failure is not null
        || (IsRead && level == ConsistencyLevel.Linearizable
            ? IsSettled
            : Registry != 0 && _answers.Count - _mostRefusals >= Needed(level));

    /// <summary>Adds a key under its name in the keyspace.</summary>
    public void Add(byte[] key)
    {
        ArgumentNullException.ThrowIfNull(key);
        _keys.Add(key);
        Bytes += key.Length;
    }

    /// <summary>Adds a key whose entry the voters are to hold, unless another command has.</summary>
    /// <param name="key">The key.</param>
    /// <param name="valueBytes">How long the value is that goes with it.</param>
    internal void AddOnce(byte[] key, int valueBytes)
    {
        if (!_held.Add(key))
            return;
        Add(key);
        Bytes += valueBytes;
    }

    /// <summary>A command waits for it that asks for this.</summary>
    public void Raise(ConsistencyLevel level) => Level = level > Level ? level : Level;

    /// <summary>Asks these voters, and forgets what others have answered.</summary>
    internal void Begin(long id, ulong registry, IReadOnlyList<RegisteredReplica> voters, int size)
    {
        (Id, Registry, Voters, Size) = (id, registry, voters, size);
        _answers.Clear();
        _refusals.Clear();
        _mostRefusals = 0;
    }

    internal bool HasAnswered(RegisteredReplica voter) => _answers.ContainsKey(voter.ReplicaId);

    internal void Answer(
        RegisteredReplica voter, IReadOnlyList<VersionStamp> versions, IReadOnlyList<KeyPromise>? promises = null) =>
        _answers[voter.ReplicaId] = new VoterAnswer(versions, promises ?? []);

    /// <summary>Whether enough voters have on their disks what the asker has of a key, or something newer.</summary>
    internal bool IsHeld(int key, VersionStamp version, ConsistencyLevel level) =>
        _answers.Values.Count(a => a.Versions[key] >= version) >= Needed(level);

    internal int Needed(ConsistencyLevel level) =>
        level == ConsistencyLevel.All ? Size : (Size / 2) + 1;

    /// <summary>Who has answered, for people.</summary>
    internal string DescribeAnswers()
    {
        var names = Voters.Where(v => HasAnswered(v) && !_refusals.ContainsKey(v.ReplicaId))
            .Select(static v => v.Name)
            .Order(StringComparer.Ordinal)
            .ToList();
        var answered = names.Count == 0 ? "none" : string.Join(", ", names);
        return PendingVoters is null ? answered : $"{answered}; {PendingVoters}";
    }

    /// <summary>What one voter has said of the keys, in their order.</summary>
    private readonly record struct VoterAnswer(
        IReadOnlyList<VersionStamp> Versions, IReadOnlyList<KeyPromise> Promises);
}
