using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Engine.Seam;
using KvStore.Node.Healing;
using KvStore.Node.Replication;

namespace KvStore.Node.Forming;

/// <summary>
/// Finds the cluster by name. A node in no cluster sends a <see cref="Sighting"/> to every address each second, joins
/// the largest cluster that answers, and otherwise follows <see cref="FounderElection"/>. Used on the store's turn.
/// </summary>
/// <remarks>
/// A <see cref="Candidate"/> travels as a picture without members: <see cref="ClusterPicture.Replicas"/> has its
/// replica if it has data, and <see cref="ClusterPicture.Sees"/> its consent.
/// </remarks>
internal sealed class ClusterDiscovery(
    DiscoverySettings settings,
    IServiceLookup lookup,
    Func<Cluster> current,
    IOutsideLine line,
    Replica replica,
    ILoggingAdapter log) : IClusterFinder
{
    private const long RoundMs = 1000;

    /// <summary>A new request to join cancels the one in flight, so that one gets this long.</summary>
    private const long JoinRetryMs = 5000;

    /// <summary>A first start takes less, including <see cref="FounderElection.NewDatabaseMs"/>.</summary>
    private const long PatienceMs = 20_000;

    /// <summary>Often enough for an operator who looks at the log later.</summary>
    private const long WarningIntervalMs = 60_000;

    private readonly Address _self = current().SelfAddress;
    private readonly FounderElection _election = new(Place(current().SelfAddress), settings.Founders);
    private (Address Member, int Size, long HeardMs)? _found;
    private long _roundAtMs;
    private long _lookupAtMs;
    private long _joinAtMs;
    private long _warningAtMs = PatienceMs;

    public IReadOnlyList<Address> Contacts => lookup.Addresses;

    private int Voters => Math.Max(
        replica.Administration.Settings.LeastVoters,
        replica.Status.Registry.Current.Where(static e => e.Complete && e.Votes)
            .DistinctBy(static e => e.Name, StringComparer.Ordinal).Count());

    /// <summary>Time has passed since the start.</summary>
    public void Tick(long nowMs)
    {
        if (nowMs < _roundAtMs || current() is not { IsTerminated: false } cluster)
            return;
        _roundAtMs = nowMs + RoundMs;
        var isMember = !cluster.State.Members.IsEmpty;
        if (!isMember || nowMs >= _lookupAtMs)
        {
            _lookupAtMs = nowMs + SplitWatch.ProbeIntervalMs;
            lookup.Refresh();
        }
        if (!isMember)
            Search(cluster, nowMs);
        else if (LacksFirstGroup(cluster))
            Warn($"no node is in group {SlotMap.DefaultGroup}, which a new cluster with discovery needs", nowMs);
        else
            _warningAtMs = nowMs + PatienceMs;
    }

    public void OnSighting(Sighting sighting, Address from, bool isOwn, long nowMs)
    {
        var (theirs, size) = (sighting.Picture, sighting.Picture.Members.Count);
        var hasData = theirs.Replicas.Count > 0;
        if (size == 0)
            _election.OnCandidate(Place(from), new(hasData, theirs.Sees is [var consent] ? consent : null), nowMs);
        else
            _election.OnCluster(hasData);
        // An unrelated cluster may call too, if this address once belonged to one of its members.
        if (size > 0 && size >= (_found?.Size ?? 0) && (isOwn || Contacts.Contains(from)))
            _found = (from, size, nowMs);
        if (!sighting.IsAnswer)
            line.Tell(from, Encode(Describe(Contacts), isAnswer: true));
    }

    private static string Place(Address address) => $"{address.Host}:{address.Port}";

    private void Search(Cluster cluster, long nowMs)
    {
        var contacts = Contacts;
        var own = Describe(contacts);
        var question = Encode(own, isAnswer: false);
        foreach (var contact in contacts.Where(contact => contact != _self).Take(DiscoverySettings.MaxNodes))
            line.Tell(contact, question);
        if (nowMs - _found?.HeardMs > FounderElection.FreshMs)
            _found = null;
        if (nowMs < _joinAtMs)
            return;
        if (_found is { Member: var member })
        {
            _joinAtMs = nowMs + JoinRetryMs;
            cluster.JoinSeedNodes([member]);
            Warn($"not in a cluster: {Place(member)} is in one, but has not admitted this node yet", nowMs);
        }
        else if (_election.Step(own, [.. contacts.Select(Place)], Voters, nowMs))
        {
            _joinAtMs = nowMs + JoinRetryMs;
            log.Info(
                "no cluster runs at '{0}': founding one for {1} database",
                settings.Name,
                own.HasData ? "the stored" : "a new");
            cluster.Join(_self);
        }
        else if (_election.Obstacle is { } obstacle)
        {
            var reason = lookup.Failure is { } failure
                ? $"can't be resolved: {failure}"
                : $"resolves to [{string.Join(", ", contacts.Select(Place))}]; {obstacle}";
            Warn($"not in a cluster: '{settings.Name}' {reason} (docs/operations/discovery.md)", nowMs);
        }
    }

    private Candidate Describe(IReadOnlyList<Address> contacts)
    {
        if (replica.Persistence.IsRecovering)
            return default;
        var hasData = replica.Status.IsComplete;
        if (hasData || replica.Status.Registry.Generation != 0 || replica.Groups.Map.Epoch > 0)
            _election.OnDatabase();
        return new Candidate(hasData, _election.ConsentTo(contacts.Select(Place)));
    }

    private byte[] Encode(Candidate own, bool isAnswer)
    {
        ulong[] replicas = own.HasData ? [replica.Status.ReplicaId.Value] : [];
        ulong[] sees = own.Consent is { } consent ? [consent] : [];
        return HealingCodec.TryEncode(new Sighting(new([], IsSettled: false, replicas, SinceMs: 0, sees), isAnswer))!;
    }

    private bool LacksFirstGroup(Cluster cluster) => replica.Groups.Map.Epoch == 0 && !cluster.State.Members.Any(
        static m => GroupRoles.GroupOf(m.Roles) is SlotMap.DefaultGroup or SlotMap.SpareGroup);

    private void Warn(string text, long nowMs)
    {
        if (nowMs < _warningAtMs)
            return;
        _warningAtMs = nowMs + WarningIntervalMs;
        log.Warning("{0}", text);
    }
}
