using System.Text;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// When a replica that the voters forgot serves again, it has every value and deletion that the majority lacked, unless
/// a later write has replaced it. A file does not count, except where versions cannot decide. The merge removes nothing
/// that the replica showed, and brings back nothing that the majority had received, unless a deadline that the
/// majority knew has passed. It is one atomic write.
/// </summary>
internal sealed class ReturnsAreWhole(RunView view) : Invariant(view)
{
    private const string Interrupted = "a crash or a second rebuild interrupted a return";

    private readonly Dictionary<Machine, Return> _returns = [];
    private readonly Dictionary<Machine, VersionVector> _applied = [];
    private readonly Dictionary<string, List<Written>> _byKey = [with(StringComparer.Ordinal)];

    public override string Name => "returns are whole";

    public override bool Applies => View.Plan.Replica.ForgetAfterMs > 0;

    public override void OnAccepted(Written written)
    {
        _byKey.TryAdd(Covering.KeyOf(written.Key), []);
        _byKey[Covering.KeyOf(written.Key)].Add(written);
    }

    public override void OnRebuildBegun(Machine machine)
    {
        var replica = machine.Process!.Replica!;
        foreach (var peer in View.Recovered)
            NoteApplied(peer);
        // It has not served since, so it still owes the same.
        if (_returns.TryGetValue(machine, out var open) && replica.Returns.Held.All.Any(
            held => held.Item.Id == open.Id && held.Item.Phase == ReturnPhase.Loading))
        {
            open.IsOnly = false;
            return;
        }
        if (!machine.Process.WasComplete)
            return;
        if (_returns.Remove(machine))
            Excuse(Interrupted);
        if (replica.Returns.KnowsUnreplicated)
            _returns[machine] = Begin(machine, replica);
    }

    public override void OnRecovered(Machine machine)
    {
        // Otherwise the return has not reached the disk, or a loss of data has taken it from there.
        if (_returns.TryGetValue(machine, out var open)
            && (machine.IsDamaged
                || DiskPast.Of(machine)?.HasKeptAllSince(open.Disk, isAlwaysSynced: true) != true
                || machine.Process!.Replica!.Status.ReplicaId != open.Successor))
        {
            _returns.Remove(machine);
            Excuse(Interrupted);
        }
    }

    public override void OnMerged(Written written)
    {
        OnAccepted(written);
        var (machine, process) = View.Origins[written.Origin];
        if (Omit(IsDeadline(written) ? "merged deadlines" : null))
            return;
        if (!_returns.TryGetValue(machine, out var open) || !open.IsOnly)
        {
            Excuse(Interrupted);
            return;
        }
        Checked();
        View.Coverage.Hit("write merged on a return");
        if (process.LastMerged is { First: > 1 } rest && rest.Origin == written.Origin)
            Fail($"{machine} has merged in several writes, one of which begins at {rest.First}");
        var shown = open.Shown[Covering.KeyOf(written.Key)];
        if (written.Kind == RecordKind.Deleted)
        {
            var removed = shown.FirstOrDefault(value => Replaces(written, value) && !MayHaveExpired(value)
                && !WritesOf(value).Exists(later => later.Origin != written.Origin && Replaces(later, value)));
            if (removed is not null)
                Fail($"{machine} showed {removed}, and its return removes that: {written}");
        }
        else if (TypeOf(written) == KeyType.Chunks)
        {
            var isChanged = shown.Any(value => !HasReceived(process.LastReplica!, value));
            if (!Omit(isChanged ? "merged chunks" : null) && open.Stored.TryGetValue(written.Key, out var chunk))
                CheckRestored(machine, process.LastReplica!, open, chunk);
        }
        else
        {
            var original = open.Stored.GetValueOrDefault(written.Key);
            if (original?.ValueHash != written.ValueHash)
                Fail($"{machine} has merged {written}, but had {original}");
            CheckRestored(machine, process.LastReplica!, open, original);
        }
    }

    public override void OnEnding(Machine machine) => NoteApplied(machine);

    public override void AtCheckpoint(Machine machine)
    {
        NoteApplied(machine);
        var replica = machine.Process!.Replica!;
        if (!replica.Ready || replica.Returns.UnsavedReturn is not null || !_returns.Remove(machine, out var open))
            return;
        Checked();
        if (FindUnmerged(machine, replica, open) is not { } unmerged)
            return;
        FailUnless(open.Obstacle ?? LaterObstacle(replica, open), $"{machine} has returned without {unmerged}");
        View.Coverage.Hit("return set aside");
        if (DiscardedDataIsSetAside.FindLost(this, machine, open.Values, open.Disk) is { } lost)
            Fail($"{machine} has not merged {unmerged}, and has discarded {lost}");
    }

    public override string? WhatIsUnsettled() =>
        View.Recovered.FirstOrDefault(static m => m.Process!.Replica!.Returns.Held.All.Count > 0) is { } machine
            ? $"{machine} still holds the writes that it returned with"
            : null;

    private static string? LaterObstacle(Replica replica, Return open) =>
        replica.Groups.Map is { HasMoved: true } or { Plan.Number: > 0 } ? "a return was set aside after a rebalance"
        : replica.Status.Registry.Generation != open.Generation ? "a return was set aside in another database"
        : null;

    private static KeyType TypeOf(Written written) =>
        StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key)).Collection;

    private static bool IsDeadline(Written written) => TypeOf(written) is KeyTypes.Expiry or KeyTypes.FieldDeadline;

    // Both are of one key, or the later one is a flush.
    private static bool Replaces(Written later, Written value) => later.Version > value.Version && !IsDeadline(later)
        && (later.Key == value.Key || TypeOf(later) == KeyType.None
            || (TypeOf(value) == KeyType.None && later.Kind == RecordKind.Value));

    private static bool HasReceived(Replica loaded, Written written) =>
        loaded.Status.Vector()[written.Origin].Number >= written.Number;

    private void CheckRestored(Machine machine, Replica replica, Return open, Written original)
    {
        if (!HasReceived(replica, original))
            return;
        var field = StorageKey.Parse(Encoding.Latin1.GetBytes(original.Key)).As(KeyTypes.FieldDeadline);
        var fieldName = Encoding.Latin1.GetString(field.ToArray());
        var known = WritesOf(original).FindAll(w => w.Origin != replica.Incarnation && HasReceived(replica, w));
        var ofKey = SinceShared(known.FindAll(static w => TypeOf(w) == KeyTypes.Expiry))
            .Select(w => (w?.Rule ?? default).DeadlineOf(original.Version, original.ExpiresAtMs));
        var ofField = SinceShared(known.FindAll(w => w.Key == fieldName && w.Version > original.Version))
            .Select(static w => w?.ExpiresAtMs ?? 0);
        // A renewed field is written again also if it is still there.
        var isKept = open.Stored.ContainsKey(fieldName) && !known.Exists(later => Replaces(later, original));
        if (!isKept && !ofKey.Concat(ofField).Any(ms => ms != 0 && ms <= View.LatestClockMs))
            Fail($"{machine} has brought back {original}, which the majority had received and cannot have expired");

        // The last deadline that both sides had, or null for none, and the majority's later ones.
        IEnumerable<Written?> SinceShared(List<Written> deadlines)
        {
            var shared = deadlines.Where(w => w.Number <= open.Shared[w.Origin].Number).MaxBy(static w => w.Version);
            return [shared, .. deadlines.Where(w => shared is null || w.Version > shared.Version)];
        }
    }

    // A renewal may write a value again, which does not make it a new one.
    private bool IsRewritten(Written value, VersionVector theirs) => value.Kind == RecordKind.Value
        && WritesOf(value).Exists(old => old.Key == value.Key && old.ValueHash == value.ValueHash
            && old.Version < value.Version && old.Number <= theirs[old.Origin].Number
            && View.Keys.Of(old.Key).DeadlinesOf(old).Any(static ms => ms != 0));

    private Return Begin(Machine machine, Replica replica)
    {
        var (registry, keyspace) = (replica.Status.Registry, NodeInspection.KeyspaceOf(replica));
        // A node that has been replaced may have received writes before it lost them.
        var theirs = _applied.Where(peer => peer.Key != machine && !IsStillApart(peer.Key, registry))
            .Select(static peer => peer.Value).Aggregate(VersionVector.Empty, VersionVector.Max);
        var stored = new Dictionary<string, Written>(StringComparer.Ordinal);
        foreach (var key in View.Keys.All)
        {
            if (keyspace.TryGet(key.Bytes, out var entry) && View.Keys.Find(entry.Version, key.Text) is { } written)
                stored[key.Text] = written;
        }
        var shown = new List<Written>();
        DiscardedEntries.Visit(replica, (name, _, _) => shown.Add(stored[name]));
        var owed = shown.Concat(stored.Values.Where(static w => w is { Kind: RecordKind.Deleted, ExpiresAtMs: 0 }))
            .Where(w => !w.IsCommitted && !IsDeadline(w) && w.Number > theirs[w.Origin].Number).ToList();
        // CopiesSurviveALoss checks that no client has seen these.
        owed.RemoveAll(View.Plan.HasTerms ? View.Boundaries.IsDoomed
            : View.Plan.MayUseTerms ? View.Boundaries.IsBeyond : View.Boundaries.IsDropped);
        var (values, versions) = (new DiscardedEntries(replica), owed.Select(static w => w.Version).ToHashSet());
        values.Replicated(version => !versions.Contains(version));
        var held = replica.Returns.Held.Last!;
        if (held.Pages == ReturnItem.InKeyspace)
            View.Coverage.Hit("return copied in steps");
        if (held.Obstacle == MergeObstacle.UnknownCutoff)
            View.Coverage.Hit("return without a cutoff");
        return new(
            held.Id, replica.Status.ReplicaId, registry.Generation, DiskPast.Of(machine), stored,
            shown.ToLookup(static w => Covering.KeyOf(w.Key), StringComparer.Ordinal), owed, values)
        {
            Shared = _applied[machine],
            IsOnly = replica.Returns.Held.All.Count == 1,
            Obstacle = held.Obstacle switch
            {
                MergeObstacle.Flush when replica.Data.Flushes.OfAll != default => "a return was set aside after a flush",
                MergeObstacle.UnknownCutoff => "a return was set aside for lack of a cutoff",
                _ => null,
            },
        };
    }

    private static bool IsStillApart(Machine peer, ReplicaRegistry registry) =>
        !registry.Current.Any(entry => entry.Name == peer.Name)
        && peer.Process?.Replica is { } replica && registry.Find(replica.Status.ReplicaId) is { Forgotten: true };

    private Written? FindUnmerged(Machine machine, Replica replica, Return open)
    {
        var keyspace = NodeInspection.KeyspaceOf(replica);
        return open.Owed.Find(owed => owed.Kind == RecordKind.Deleted
            ? WritesOf(owed).Exists(old => Replaces(owed, old) && !IsDeadline(old) && Has(old, isCopy: false))
            : !IsRewritten(owed, replica.Status.Vector())
                && !Has(owed, isCopy: true) && !MayHaveExpired(owed)
                && replica.Data.Flushes.Of(Encoding.Latin1.GetBytes(owed.Key)) < owed.Version
                && !WritesOf(owed).Exists(later => Replaces(later, owed) && !IsOwnMerge(later)));

        bool IsOwnMerge(Written written) => written.IsMerged && View.Origins[written.Origin].Machine == machine;

        // A chunk over a base is merged together with that base.
        bool Has(Written value, bool isCopy) =>
            keyspace.TryGet(Encoding.Latin1.GetBytes(value.Key), out var entry) && entry.Kind == EntryKind.Value
            && (entry.Version == value.Version || (isCopy && entry.Version > value.Version
                && (TypeOf(value) == KeyType.Chunks
                    || Encoding.UTF8.GetString(StoredValues.Of(entry)) == value.Value)));
    }

    private List<Written> WritesOf(Written written) => _byKey[Covering.KeyOf(written.Key)];

    private bool MayHaveExpired(Written value) =>
        View.Keys.Of(value.Key).DeadlinesOf(value).Any(ms => ms != 0 && ms <= View.LatestClockMs);

    private void NoteApplied(Machine machine) => _applied[machine] = VersionVector.Max(
        _applied.GetValueOrDefault(machine, VersionVector.Empty), machine.Process!.Replica!.Status.Vector());

    private sealed record Return(
        ReplicaId Id,
        ReplicaId Successor,
        ulong Generation,
        DiskPast? Disk,
        Dictionary<string, Written> Stored,
        ILookup<string, Written> Shown,
        List<Written> Owed,
        DiscardedEntries Values)
    {
        /// <summary>False if the replica merges the writes of another return too.</summary>
        public bool IsOnly { get; set; }

        /// <summary>Mutations that the replica is known to have had before it rebuilt.</summary>
        public required VersionVector Shared { get; init; }

        /// <summary>The excuse for a file instead of a merge, if versions cannot decide.</summary>
        public string? Obstacle { get; init; }
    }
}
