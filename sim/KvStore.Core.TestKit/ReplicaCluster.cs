using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.TestKit;

/// <summary>
/// Replicas joined by a list of messages under way. A test decides what becomes of each: delivered in any order, twice,
/// or lost. Time moves when it says so.
/// </summary>
internal sealed partial class ReplicaCluster : IDisposable
{
    private readonly Dictionary<IncarnationId, Replica> _replicas = [];
    private readonly Dictionary<IncarnationId, Disk> _disks = [];
    private readonly Dictionary<IncarnationId, (string Name, ReplicaId ReplicaId)> _born = [];
    private readonly Dictionary<IncarnationId, Replica> _former = [];
    private readonly ReplicaSettings _settings;
    private ulong _starts;

    public ReplicaCluster(int replicas, ReplicaSettings? settings = null)
    {
        _settings = settings ?? new ReplicaSettings();
        for (var i = 0; i < replicas; i++)
            Start();
    }

    public List<(IncarnationId From, IncarnationId To, PeerMessage Message)> UnderWay { get; } = [];

    public long NowMs { get; set; } = 1_000_000;

    public IReadOnlyList<Replica> Replicas => [.. _replicas.Values];

    public Func<IncarnationId, IncarnationId, PeerMessage, bool> Loses { get; set; } = static (_, _, _) => false;

    /// <summary>Sees every mutation once, when it is published.</summary>
    public Action<Mutations>? Published { get; set; }

    /// <summary>Sees each new process before it recovers.</summary>
    public Action<Replica>? Created { get; set; }

    /// <summary>Sees what a replica has written to its log.</summary>
    public Action<Replica, LogItem>? Logged { get; set; }

    /// <summary>Whether what a durable replica has written is on its disk at once.</summary>
    public Func<Replica, bool> Syncs { get; set; } = static _ => true;

    /// <summary>A replica that syncs nothing, not even a clock reservation.</summary>
    public Replica? Stalled { get; set; }

    /// <summary>Whether a sync that has begun is done with the next one only.</summary>
    public Func<Replica, bool> Lags { get; set; } = static _ => false;

    /// <summary>What a process that is started is told, in place of what all are.</summary>
    public Func<ReplicaSettings, ReplicaSettings> Told { get; set; } = static settings => settings;

    /// <summary>How far both clocks of a node are ahead, so that it cannot tell by itself.</summary>
    public Dictionary<Replica, long> AheadMs { get; } = [];

    /// <summary>How far the wall clock of a node has stepped beyond that, without its monotonic clock.</summary>
    public Dictionary<Replica, long> StepMs { get; } = [];

    /// <summary>Messages that were put under way since the start, lost ones included.</summary>
    public long Sent { get; private set; }

    /// <summary>A new process joins: every member sees it up, and it sees them.</summary>
    public Replica Start() => Join(StartUnseen());

    /// <summary>A new process under a name: one that was there before and kept nothing.</summary>
    public Replica Start(string name) => Join(StartUnseen(name));

    /// <summary>Every member sees it up, and it sees them.</summary>
    public Replica Join(Replica replica)
    {
        foreach (var other in Replicas)
            Introduce(replica, other);
        Turn(replica, r => r.MemberUp(r.Member));
        return replica;
    }

    /// <summary>
    /// A new process with what a durable one, which has crashed and been removed, had written, or with what it had
    /// synced. No member sees it yet, and it sees none.
    /// </summary>
    public Replica StartAgain(IncarnationId crashed, bool syncedOnly = false)
    {
        var (name, store) = _born[crashed];
        var replica = StartUnseen(name, store);
        var disk = _disks[crashed];
        if (syncedOnly)
            disk.Items.RemoveRange(disk.Synced, disk.Items.Count - disk.Synced);
        _disks[replica.Incarnation] = new Disk
        {
            Items = [.. disk.Items], Synced = disk.Items.Count, Reported = disk.Reported, Shelf = disk.Shelf,
        };
        replica.Persistence.IsRecovering = true;
        foreach (var item in disk.Items)
            replica.Persistence.Restore(item);
        replica.Persistence.IsRecovering = false;
        disk.Shelf.OnRecovered(replica);
        Invariant.Holds(
            disk.Reported.All(e => replica.Status.Vector()[e.Key].Number >= e.Value.Number),
            () => $"{crashed:x} has said that it synced {disk.Reported}, and holds {replica.Status.Vector()}");
        Invariant.Holds(
            disk.Reported.Where(static e => e.Value is { IsClosed: true, Number: > 0 })
                .All(e => replica.Status.Vector()[e.Key].IsClosed),
            () => $"{crashed:x} had closed {disk.Reported}, and synced that, and holds {replica.Status.Vector()}");
        return replica;
    }

    /// <summary>
    /// A snapshot begins, or goes on by a chunk; behind the last it takes the place of the log before it.
    /// </summary>
    public void StepSnapshot(Replica replica)
    {
        var disk = _disks[replica.Incarnation];
        if (disk.Claims is null)
            (disk.Claims, disk.Begin, disk.Chunks, disk.Cursor) =
                (replica.Persistence.BeginSnapshot(), disk.Items.Count, [], 0);
        if (replica.Persistence.IsSnapshotVoid)
        {
            replica.Persistence.EndSnapshot();
            disk.Claims = null;
            return;
        }
        var chunk = replica.Persistence.SnapshotChunk(ref disk.Cursor, maxBytes: 200);
        disk.Chunks.Add(chunk with { Records = chunk.Records.ToArray() });
        if (disk.Cursor != 0)
            return;
        var snapshot = disk.Chunks.Concat(disk.Claims).Concat(replica.Persistence.SnapshotFlushes).ToList();
        disk.Items.RemoveRange(0, disk.Begin);
        disk.Items.InsertRange(0, snapshot);
        disk.Synced = snapshot.Count + Math.Max(0, disk.Synced - disk.Begin);
        disk.Syncing = disk.Syncing is { } begun ? snapshot.Count + Math.Max(0, begun - disk.Begin) : null;
        disk.Claims = null;
    }

    public bool IsSnapshotting(Replica replica) => _disks[replica.Incarnation].Claims is not null;

    /// <summary>A new process that no member sees yet, and that sees none, itself included.</summary>
    public Replica StartUnseen()
    {
        return StartUnseen($"n{_starts + 1}");
    }

    /// <summary>
    /// As <see cref="StartUnseen()"/>, under a name, and with the data folder of one that was there before.
    /// </summary>
    public Replica StartUnseen(string name, ReplicaId replicaId = default)
    {
        var id = new IncarnationId(0x100 + ++_starts);
        var settings = Told(_settings with { Name = name });
        var replica = new Replica(settings, id, hashSeed: id.Value * 31, Member(id), replicaId);
        Created?.Invoke(replica);
        replica.Advance(NowMs);
        _replicas.Add(id, replica);
        _disks.Add(id, new Disk());
        _born.Add(id, (name, replica.Status.ReplicaId));
        return replica;
    }

    /// <summary>Both learn that the other is up and reachable.</summary>
    public void Introduce(Replica one, Replica other)
    {
        if (one == other)
            return;
        Turn(one, r => ReportUp(r, other));
        Turn(other, r => ReportUp(r, one));
    }

    /// <summary>kill -9: the process and what is under way to and from it are gone.</summary>
    public void Kill(Replica replica)
    {
        UnderWay.RemoveAll(m => m.From == replica.Incarnation || m.To == replica.Incarnation);
        Crash(replica);
        Remove(replica.Member);
    }

    /// <summary>The process is gone; what it sent is still under way, and the cluster does not know yet.</summary>
    public void Crash(Replica replica)
    {
        _replicas.Remove(replica.Incarnation);
        replica.Dispose();
    }

    /// <summary>The cluster has removed the member, and everybody knows.</summary>
    public void Remove(string member)
    {
        foreach (var other in Replicas)
            Turn(other, r => r.MemberRemoved(member));
    }

    public void Turn(Replica replica, Action<Replica> act)
    {
        var monotonicMs = NowMs + AheadMs.GetValueOrDefault(replica);
        replica.Advance(monotonicMs + StepMs.GetValueOrDefault(replica), monotonicMs);
        if (!replica.Persistence.MayStamp && replica != Stalled)
        {
            replica.Persistence.ExtendClockReservation();
            replica.Flush();
            Sync(replica, lags: false);
        }
        act(replica);
        StepRollback(replica);
        // A move works in slices, one with each flush.
        do
            replica.Flush();
        while (replica.Groups.NeedsFlush);
        // Its owner flushes until there is nothing left to: a replica that always asks for more would keep it busy for
        // ever.
        Invariant.Holds(!replica.NeedsFlush, () => $"{replica.Incarnation:x} asks for another flush behind one");
        if (_settings.Durable && Syncs(replica) && replica != Stalled)
            Sync(replica, Lags(replica));
        while (replica.Groups.NeedsFlush)
            replica.Flush();
        // One that gave up what it had goes on under another incarnation id; what is under way to the old one still
        // reaches it.
        if (!_replicas.ContainsKey(replica.Incarnation) && _replicas.ContainsValue(replica))
        {
            foreach (var id in _replicas.Where(r => r.Value == replica).Select(static r => r.Key).ToList())
            {
                _replicas.Remove(id);
                _former[id] = replica;
                _disks[replica.Incarnation] = _disks[id];
                _born[replica.Incarnation] = _born[id];
            }
            _replicas.Add(replica.Incarnation, replica);
        }
        TendShelf(replica);
        Collect();
    }

    private void Sync(Replica replica, bool lags)
    {
        var disk = _disks.Where(d => _replicas.GetValueOrDefault(d.Key) == replica).Select(static d => d.Value).First();
        if (disk.Syncing is { } begun)
        {
            replica.Persistence.SyncDone();
            replica.Persistence.SyncClaimed();
            disk.Synced = begun;
            // A vote that counts now may have let a term take its next step.
            if (replica.Persistence.HasUnwritten)
                replica.Flush();
        }
        replica.Persistence.SyncStarting();
        disk.Syncing = disk.Items.Count + replica.Outbox.Items.Count;
        if (lags)
            return;
        replica.Persistence.SyncDone();
        replica.Persistence.SyncClaimed();
        (disk.Synced, disk.Syncing) = (disk.Syncing.Value, null);
    }

    /// <summary>Lets time pass in ticks of 100 ms, delivering everything.</summary>
    public void Run(long ms)
    {
        for (var end = NowMs + ms; NowMs < end;)
        {
            Tick();
            DeliverAll();
        }
    }

    /// <summary>100 ms pass, and nothing is delivered.</summary>
    public void Tick()
    {
        NowMs += 100;
        foreach (var replica in Replicas)
            Turn(replica, static r => r.Tick());
    }

    /// <summary>All replicas have the same contents, and know it.</summary>
    /// <exception cref="InvalidOperationException">They have not.</exception>
    public void CheckIdentical()
    {
        var first = Replicas[0];
        foreach (var replica in Replicas.Skip(1))
        {
            Invariant.Holds(
                replica.Data.Digest() == first.Data.Digest()
                    && replica.Data.Count == first.Data.Count
                    && replica.Status.Vector().ToString() == first.Status.Vector().ToString(),
                () => $"{Contents(replica)}; {Contents(first)}");
        }
    }

    private static string Contents(Replica replica) =>
        $"{replica.Incarnation:x} has {replica.Data.Count} keys, digest {replica.Data.Digest()}, "
        + $"vector {replica.Status.Vector()}";

    public void Dispose()
    {
        foreach (var replica in _replicas.Values)
            replica.Dispose();
    }

    public static void Set(Replica replica, string key, string value, long expiresAtMs = 0) =>
        replica.Writes.Set(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), expiresAtMs);

    public static string? Get(Replica replica, string key) =>
        replica.Data.Live.TryGet(Encoding.UTF8.GetBytes(key), out var entry)
            ? Encoding.UTF8.GetString(entry.Value)
            : null;

    private static void ReportUp(Replica to, Replica member)
    {
        if (to.Groups.Name == member.Groups.Name)
            to.MemberUp(member.Member);
        else
            to.Groups.MemberUp(member.Member, member.Groups.Name);
    }

    private static string Member(IncarnationId id) => $"kv://test@node{id}:1#{id}";

    private void Collect()
    {
        foreach (var replica in _replicas.Values)
        {
            foreach (var effect in replica.Outbox.Effects)
            {
                if (effect.Message is ReplicaStatus status)
                    _disks[replica.Incarnation].Reported =
                        VersionVector.Max(_disks[replica.Incarnation].Reported, status.Synced);
                if (effect is { Kind: EffectKind.Publish, Message: Mutations mutations })
                    Published?.Invoke(mutations);
                // A publisher is its own subscriber too.
                foreach (var to in _replicas.Keys)
                {
                    var isTarget = effect.Kind switch
                    {
                        EffectKind.Send => to == effect.Replica,
                        EffectKind.Announce => to != replica.Incarnation,
                        _ when _replicas[to].Groups.Name != replica.Groups.Name => false,
                        EffectKind.Broadcast => to != replica.Incarnation,
                        _ => true,
                    };
                    if (!isTarget)
                        continue;
                    Sent++;
                    if (!Loses(replica.Incarnation, to, effect.Message))
                        UnderWay.Add((replica.Incarnation, to, effect.Message));
                }
            }
            foreach (var item in replica.Outbox.Items)
            {
                _disks[replica.Incarnation].Add(item);
                Logged?.Invoke(replica, item);
            }
            replica.Outbox.Clear();
        }
    }
}
