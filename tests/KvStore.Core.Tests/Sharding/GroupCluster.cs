using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Sharding;

/// <summary>Bare replicas in several groups, with clients that use only replicas that serve their key.</summary>
internal sealed class GroupCluster : IDisposable
{
    private readonly Dictionary<string, string> _groups = [];

    public GroupCluster(int groups, int replicas = 3, ReplicaSettings? settings = null)
    {
        Net = new(0, (settings ?? new ReplicaSettings()) with { Durable = true })
        {
            Told = told => told with { Group = told.Group with { Name = _groups[told.Name] } },
        };
        for (var group = 1; group <= groups; group++)
            StartGroup($"g{group}", replicas);
    }

    public ReplicaCluster Net { get; }

    public SlotMap Map => Net.Replicas.Select(static r => r.Groups.Map).MaxBy(static map => map.Epoch)!;

    public Replica this[string name] => Net.Replicas.Single(r => r.Administration.Settings.Name == name);

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>A key in the highest range, which is the first to move.</summary>
    public static string MovingKey(string prefix = "k") => Enumerable.Range(0, int.MaxValue).Select(n => prefix + n)
        .First(static key => RangeSet.All.Highest(1).ContainsSlot(Slot.Of(Bytes(key))));

    public void StartGroup(string group, int replicas = 3)
    {
        for (var number = 1; number <= replicas; number++)
        {
            Start($"{group}-{number}", group);
            Net.Run(1_500);
        }
    }

    public Replica Start(string name, string group)
    {
        _groups[name] = group;
        return Net.Start(name);
    }

    public IEnumerable<Replica> Of(string group) => Net.Replicas.Where(r => r.Groups.Name == group);

    public List<Replica> Serving(string key) =>
        [.. Net.Replicas.Where(r => r.Ready && r.Groups.Served.Unpinned.ContainsSlot(Slot.Of(Bytes(key))))];

    public void Set(string key, string value, long expiresAtMs = 0) =>
        Net.Turn(Serving(key)[0], r => ReplicaCluster.Set(r, key, value, expiresAtMs));

    /// <summary>Asks for an even plan, without waiting for it.</summary>
    public void Plan(int entriesPerSecond = 0, params string[] drained)
    {
        var groups = Net.Replicas.Select(static r => r.Groups.Name).Distinct()
            .Select(name => Map[name] with { IsDraining = drained.Contains(name) });
        Request(RebalancePlanner.Balance(Map.With(groups), []), entriesPerSecond);
    }

    public void PlanDiscardingStrays() => Net.Turn(
        Net.Replicas[^1],
        r => r.Groups.RequestPlan(Map.Plan.Number + 1, RebalancePlanner.Balance(Map, []), 0, discardsStrays: true));

    public void Cancel() => Request(planned: null, 0);

    public void Rebalance(params string[] drained)
    {
        var number = Map.Plan.Number;
        Plan(0, drained);
        RunUntil(() => Map.Plan.Number > number && IsAtRest);
    }

    public bool IsAtRest => !Map.IsRebalancing && Net.Replicas.All(r => r.Groups.Map.Epoch == Map.Epoch);

    /// <summary>Delivers one message at a time, and ticks when there is none, until a condition holds.</summary>
    public void RunUntil(Func<bool> condition)
    {
        for (var end = Net.NowMs + 120_000; !condition();)
        {
            Net.NowMs.ShouldBeLessThan(end, $"epoch {Map.Epoch}, {Map.Move}, {Map.Plan}");
            if (Net.UnderWay.Count > 0)
                Net.Deliver(0);
            else
                Net.Tick();
        }
    }

    /// <summary>Cuts a replica's power, and returns the call that starts it again.</summary>
    public Action Crash(Replica replica)
    {
        var incarnation = replica.Incarnation;
        Net.Kill(replica);
        return () => Net.Join(Net.StartAgain(incarnation, syncedOnly: true));
    }

    public void Dispose() => Net.Dispose();

    private void Request(SlotMap? planned, int entriesPerSecond)
    {
        var number = Map.Plan.Number + 1;
        Net.Turn(Net.Replicas[^1], r => r.Groups.RequestPlan(number, planned, entriesPerSecond));
    }
}
