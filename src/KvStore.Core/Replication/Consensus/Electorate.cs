using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// The voters, whether they can be reached or not: the registered replicas that were given the vote (<see
/// cref="VoterRoll"/>). They are named by their data and not by their processes, so a restart from disk changes
/// nothing, and one that has lost its data is another voter. One that the voters forgot keeps its vote (<see
/// cref="ReservedVote"/>). The epoch is a hash of the names of all that have ever voted, so that none comes back when
/// the voters are those of before: some of them may have missed what others decided meanwhile. Questions are answered
/// between replicas that know the same registry only.
/// <para>
/// After the voters change, a replica must install the new epoch before it votes: it completes sync sessions, begun
/// when both sides knew that epoch, with enough of the earlier voters (<see cref="VoterChange"/>), or with one replica
/// that has installed it. Those answer no question of an earlier epoch again, so everything that an earlier majority
/// acknowledged is then stored here. docs/internals/consensus.md has the argument.
/// </para>
/// </summary>
internal sealed partial class Electorate(
    ReplicaContext context,
    Tail tail,
    Registrations registrations,
    Peers peers,
    RenewedValues renewed,
    MutationStream stream)
{
    private const ulong HashSeed = 0x2545f4914f6cdd1d;

    // The replicas with which a session was completed in the current epoch, and what each had said before it.
    private readonly Dictionary<ReplicaId, VoteState> _gathered = [];

    // The last entry that each of them had applied or stored at its first session.
    private readonly Dictionary<ReplicaId, long> _lastEntries = [];
    private RegisteredReplica[] _voters = [];
    private RegisteredReplica[] _everVoted = [];
    private int _reserved;
    private ReplicaId _identity;
    private ulong _registry;
    private ulong _epoch;

    // The registry in which the last epoch was installed.
    private ReplicaRegistry _installed = ReplicaRegistry.Empty;

    // The last such registry in which this replica was a voter. From there, it can take back a vote that it has lost.
    private ReplicaRegistry _installedAsVoter = ReplicaRegistry.Empty;

    // The identity that lost data. A replica that has been rebuilt since has another, and has acknowledged nothing.
    private ReplicaId _damaged;

    /// <summary>The voters that this replica knows, except those whose votes are reserved.</summary>
    public IReadOnlyList<RegisteredReplica> Voters
    {
        get
        {
            Refresh();
            return _voters;
        }
    }

    /// <summary>
    /// The epoch under which this replica votes: it holds all that the others held when it began. 0 for none.
    /// </summary>
    public ulong VotesUnder => registrations.Vote.Epoch;

    /// <summary>Equal on two replicas exactly when the voters are that they know.</summary>
    public ulong Epoch
    {
        get
        {
            Refresh();
            return _epoch;
        }
    }

    /// <summary>How many voters there are, those included that are only said to be.</summary>
    public int Size => Math.Max(Voters.Count + _reserved, context.LeastVoters);

    /// <summary>Counts the majorities of that many.</summary>
    public Voters Total => new(Size);

    /// <summary>The acknowledgements that level all needs. A forgotten voter has no copy to wait for.</summary>
    public int Everyone => Math.Max(Voters.Count, context.LeastVoters);

    /// <inheritdoc cref="Quorum.AwaitsVote"/>
    public bool AwaitsVote => Self is { } self && (self.Votes ? VotesUnder == 0 : IsReplacement(self));

    /// <summary>
    /// The hash of the registry that this replica knows, and would know after a power cut; 0 while that is another one.
    /// Until it has a floor, replicas must share the setting too.
    /// </summary>
    public ulong Registry => registrations.Synced.Hash == registrations.Registry.Hash
        ? ByteHash.Mix(registrations.Registry.Hash, HashSeed + (ulong)SharedLeastVoters)
        : 0;

    /// <summary>Whether this replica votes at the moment.</summary>
    public bool IsVoting =>
        context.Stage is { AnswersClients: true, IsDisputed: false } && IsEpochInstalled && IsVoter;

    /// <summary>True while this voter needs sync sessions before it can vote.</summary>
    public bool IsInstalling => !IsEpochInstalled && IsVoter;

    /// <summary>Whether this replica may lack writes that it has acknowledged.</summary>
    public bool IsDamaged => _damaged == context.Identity.ReplicaId;

    /// <summary>
    /// What a snapshot must store before the current registry, so that a change of voters can go on after a restart.
    /// </summary>
    public IEnumerable<LogItem> UnfinishedChange => !IsEpochInstalled && IsBasis(_installed)
        ? [new RegistryItem(_installed.Bytes), new VoterItem(VotesUnder)]
        : [];

    /// <summary>Which running voters cannot vote yet, and for whom they wait; null if all of them can.</summary>
    public string? Pending
    {
        get
        {
            var waiting = Voters.Where(v => StateOf(v) is { } state && state.Epoch != _epoch).ToList();
            if (waiting.Count == 0 && !AwaitsVote)
                return null;
            var reason = DescribeWait(waiting);
            return Absent is { } absent ? $"{reason} (not reachable: {absent})" : reason;
        }
    }

    /// <summary>The names of the present and former voters that are not heard; null for none.</summary>
    public string? Absent
    {
        get
        {
            Refresh();
            var absent = Array.FindAll(_everVoted, v => StateOf(v) is null);
            return absent.Length == 0 ? null : Names(absent);
        }
    }

    private RegisteredReplica? Self =>
        registrations.Registry.Find(context.Identity.ReplicaId) is { Forgotten: false } self ? self : null;

    private int SharedLeastVoters => registrations.Registry.Floor.Voters > 0 ? 0 : context.Settings.LeastVoters;

    private bool IsVoter => Self is { Votes: true };

    private bool IsEpochInstalled => VotesUnder == Epoch;

    /// <summary>Whether this replica may answer one that knows a registry.</summary>
    public bool MayVote(ulong registry) => registry != 0 && registry == Registry && IsVoting;

    /// <summary>
    /// Whether a peer's registry shows that this replica has lost its log. A replica syncs its registration before it
    /// loads, so one that has loaded and does not know of that has kept only its identity.
    /// </summary>
    public bool IsLossShownBy(ReplicaRegistry theirs) =>
        !IsDamaged
        && registrations.Registry.Find(context.Identity.ReplicaId) is null
        && theirs.Find(context.Identity.ReplicaId) is { Complete: true, Forgotten: false };

    /// <summary>Whether a running voter has installed the current epoch.</summary>
    public bool HasInstalled(RegisteredReplica voter) => StateOf(voter)?.Epoch == Epoch;

    /// <summary>The voter whose present process has this id; null where none has.</summary>
    public RegisteredReplica? Find(IncarnationId replica)
    {
        Refresh();
        return Array.Find(_voters, v => v.Incarnation == replica);
    }

    /// <summary>
    /// Votes no more before it has completed a session with each of the others, this process or the next.
    /// </summary>
    public void Forget()
    {
        _gathered.Clear();
        Record(epoch: 0);
    }

    /// <summary>Takes back under which epoch an earlier process voted, from the same data; 0 if it lost data.</summary>
    public void Restore(ulong epoch)
    {
        _damaged = epoch == 0 ? context.Identity.ReplicaId : ReplicaId.None;
        registrations.Vote = new VoteState(epoch, IsDamaged);
        tail.Suspended = null;
        if (IsEpochInstalled)
            _installed = registrations.Registry;
        if (IsDamaged)
            _installedAsVoter = ReplicaRegistry.Empty;
        else if (IsEpochInstalled && IsVoter)
            _installedAsVoter = _installed;
    }

    private void Record(ulong epoch)
    {
        Restore(epoch);
        context.Outbox.Persist(new VoterItem(epoch));
        context.NextStatusMs = 0;
    }

    private bool IsSelf(ReplicaId id) => id == context.Identity.ReplicaId;

    // Whether this replica is a learner that will get the vote of an earlier one with its name. That is false where
    // only an operator can forget the earlier one, because the operator's script may wait for readiness first.
    private bool IsReplacement(RegisteredReplica self)
    {
        if (self.VoteChanges != 0)
            return false;
        if (context.Settings is not { TakesVote: true, Durable: true, ForgetAfterMs: > 0 })
            return false;
        return registrations.Registry.EverVoted.Any(e => e.Name == self.Name && e.Votes && IsReplaceable(e));
    }

    // Forgetting a voter takes a majority, which the others have only if there are more than two voters.
    private bool IsReplaceable(RegisteredReplica voter) => voter.Forgotten || Size > 2;

    // Null for a replica that has not been heard lately.
    private VoteState? StateOf(RegisteredReplica replica)
    {
        if (IsSelf(replica.ReplicaId))
            return registrations.Vote;
        return peers.Find(replica.Incarnation) is { IsHeard: true } peer ? peer.Vote : null;
    }

    private string DescribeWait(List<RegisteredReplica> waiting)
    {
        if (waiting.Count == 0)
        {
            return $"{context.Identity.Name} needs a majority of the voters to take the vote of its earlier "
                + "data folder";
        }
        if (waiting.TrueForAll(v => StateOf(v) is { IsDamaged: true }))
            return $"{Names(waiting)} lost data and must sync with a majority of intact voters before voting";
        return $"the voters are changing, and {Names(waiting)} must sync with a majority of the old and new voters "
            + "before voting";
    }

    private static string Names(IEnumerable<RegisteredReplica> replicas) =>
        string.Join(", ", replicas.Select(static r => r.Name).Order(StringComparer.Ordinal));

    private void Refresh()
    {
        // A rebuild discards what the sessions have brought.
        if (_identity != context.Identity.ReplicaId)
            _gathered.Clear();
        _identity = context.Identity.ReplicaId;
        var registry = registrations.Registry;
        if (registry.Hash == _registry)
            return;
        _registry = registry.Hash;
        _everVoted = [.. registry.PossibleAcceptors];
        _reserved = registry.ReservedVotes.Count();
        _voters = Array.FindAll(_everVoted, static e => e.Votes && !e.Forgotten);
        var names = new List<byte>();
        Add(names, registry.Generation);
        foreach (var entry in registry.EverVoted)
        {
            Add(names, entry.VoterId.Value);
            Add(names, ((ulong)entry.VoteChanges << 1) + (entry.IsGone ? 1UL : 0));
        }
        var epoch = Math.Max(1, ByteHash.Of(CollectionsMarshal.AsSpan(names), HashSeed));
        // A restart changes the registry too. That voter may have lost a commit which another had fetched only from it.
        if (epoch != _epoch || IsDamaged)
            _gathered.Clear();
        _epoch = epoch;
    }

    private static void Add(List<byte> names, ulong value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        names.AddRange(bytes);
    }
}
