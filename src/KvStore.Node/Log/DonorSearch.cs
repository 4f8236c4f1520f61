using KvStore.Core;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;

namespace KvStore.Node.Log;

/// <summary>Collects evidence from the peers' messages that they have a folder's unreadable data. Pure.</summary>
/// <param name="survey">The folder's readable part.</param>
/// <param name="name">This node's name.</param>
/// <param name="startMs">When the search begins.</param>
internal sealed class DonorSearch(FolderSurvey survey, string name, long startMs)
{
    /// <summary>Longer than a cluster takes to remove this node's last process and admit this one.</summary>
    public const long PatienceMs = 45_000;

    // The last status of each node that serves the database, by name. The registry bounds them.
    private readonly SortedDictionary<string, ReplicaStatus> _donors = new(StringComparer.Ordinal);

    // Likewise of each that waits with a damaged folder of its own.
    private readonly SortedDictionary<string, ReplicaStatus> _damaged = new(StringComparer.Ordinal);

    // The hash of the last registry that each donor has sent.
    private readonly Dictionary<ReplicaId, ulong> _registries = [];

    /// <summary>The peers that serve the folder's database.</summary>
    public IReadOnlyCollection<ReplicaStatus> Donors => _donors.Values;

    /// <summary>When to give up.</summary>
    public long DeadlineMs { get; private set; } = startMs + PatienceMs;

    /// <summary>The position of the keyspace before the damage; null if that is not complete.</summary>
    public VersionVector? OwnPosition { get; init; }

    /// <summary>Whether a repair can build on that keyspace: no peer has dropped a deletion that it lacks.</summary>
    public bool IsOwnKeyspaceUsable => OwnPosition is { } own
        && Donors.Concat(_damaged.Values).All(peer => own.CoversCollected(peer.Collected));

    /// <summary>The readable records count as surviving if they can be merged.</summary>
    public Survivors Survivors => new(Witnesses.Count(), new Voters(Voters))
    {
        HaveAllWrites = CanMerge && survey.Unreadable is { } position
            && Donors.Any(donor => IsIntact(donor) && donor.Applied.CoversCollected(position)),
        HaveAllCommits = Witnesses.Select(CommitOf)
            .Any(number => (CanMerge ? survey.CommitsAfter(number) : number) >= survey.LastCommit),
        CanPool = AreAllVotersPresent && (IsOwnKeyspaceUsable || Donors.Count > 0),
    };

    /// <summary>Both sides, for an operator.</summary>
    public string Question =>
        "the data folder is damaged, and the peers may lack its unreadable records, so this node waits. "
        + $"It can read {survey.Writes} writes, and had reached commit {survey.LastCommit}"
        + (CanMerge ? ". " : ", but cannot merge them, because it was forgotten. ")
        + string.Concat(Donors.Select(static d => $"{d.Name} has {d.Entries} entries and commit {CommitOf(d)}. "))
        + $"Intact voters: {Witnesses.Count()} of {Voters}";

    private bool CanMerge => survey.Registry.Find(survey.ReplicaId) is { Forgotten: false };

    private int Voters => survey.Registry.Current.Count(static e => e.Votes) + survey.Registry.ReservedVotes.Count();

    // A voter that has installed no epoch may lack the commits of those before it.
    private IEnumerable<ReplicaStatus> Witnesses => Donors.Where(donor => IsIntact(donor) && donor.Vote.Epoch != 0
        && survey.Registry.Find(donor.ReplicaId) is { Votes: true, Forgotten: false });

    private bool AreAllVotersPresent
    {
        get
        {
            if (survey.Registry.Find(survey.ReplicaId) is not { Votes: true, Forgotten: false })
                return false;
            var others = survey.Registry.PossibleAcceptors.Where(e => e.ReplicaId != survey.ReplicaId).ToList();
            return others.Count > 0 && others.TrueForAll(IsPresent);
        }
    }

    public void Hear(PeerMessage message, long nowMs)
    {
        if (message is RegistryUpdate update && survey.Learn(update.Registry, name)
            && update.Registry.FindCurrent(update.Replica) is { } sender)
            _registries[sender.ReplicaId] = update.Registry.Hash;
        if (message is not ReplicaStatus status)
            return;
        _donors.Remove(status.Name);
        _damaged.Remove(status.Name);
        if (status.Ready && status.Generation == survey.Registry.Generation
            && survey.Registry.Find(status.ReplicaId) is not null)
            _donors[status.Name] = status;
        else if (IsWaitingForRepair(status))
            _damaged[status.Name] = status;
        // After a power cut, a peer may need longer than that to read its own folder.
        if (_donors.ContainsKey(status.Name) || status is { Ready: false, Complete: true })
            DeadlineMs = nowMs + PatienceMs;
    }

    private static long CommitOf(ReplicaStatus peer) => peer.Applied[IncarnationId.OfCommits(peer.Generation)].Number;

    // The damage may have taken the peer's registry and identity, so it goes by its name.
    private bool IsWaitingForRepair(ReplicaStatus peer) =>
        peer is { Ready: false, Complete: false, Vote.IsDamaged: true }
        && !survey.Registry.DivergesFrom(peer.Generation)
        && survey.Registry.Entries.Any(entry => entry.Name == peer.Name);

    private bool IsPresent(RegisteredReplica voter) => _donors.TryGetValue(voter.Name, out var donor)
        ? donor.ReplicaId == voter.ReplicaId && HasKnownRegistry(donor)
        : _damaged.ContainsKey(voter.Name);

    private bool IsIntact(ReplicaStatus peer) => !peer.Vote.IsDamaged && HasKnownRegistry(peer);

    // A registry that is unknown here may have more voters, or have forgotten this replica.
    private bool HasKnownRegistry(ReplicaStatus peer) => peer.Registry == survey.Registry.Hash
        || (_registries.TryGetValue(peer.ReplicaId, out var hash) && hash == peer.Registry);
}
