using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Operations;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests;

/// <summary>
/// One run of a plan. A single client works through its operations, and the cluster settles after each. So a real Redis
/// can predict every reply. The simulator's own modes have the concurrent clients.
/// </summary>
internal sealed class Trial : IDisposable
{
    private readonly Dictionary<string, int> _fills = new(StringComparer.Ordinal);
    private readonly List<DataSet> _written = [];

    public Trial(Plan plan)
    {
        (Plan, Demand, Oracles) = (plan, new(plan), new(plan));
        Deployment = new(plan, ISite.Of(plan))
        {
            ForgetsSoon = plan.Operations.Any(static operation => operation is Partition { IsBrief: false }
                or Absence { IsBrief: false }),
        };
        Evictions = new(plan, Deployment, Demand);
        Data = new(Deployment, Oracles, Demand, Evictions);
        Replies = new(plan, Deployment, Oracles, Demand, Data);
    }

    public Plan Plan { get; }

    public Demand Demand { get; }

    public Oracles Oracles { get; }

    public Deployment Deployment { get; }

    public EvictionJudge Evictions { get; }

    public DataJudge Data { get; }

    public ReplyJudge Replies { get; }

    /// <summary>The number of the running operation, from 1.</summary>
    public int Operation { get; private set; }

    public bool IsNearLimit => Demand.IsNearLimit(Deployment.Settings);

    /// <summary>True if commands run at a level that needs every voter.</summary>
    public bool NeedsAllNodes => Deployment.Settings.Values.Any(static setting =>
        setting.Key is "kv.consistency.read" or "kv.consistency.write" && setting.Value[0] == "all");

    public bool HasHistory => Deployment.Settings.IsDurable && !Plan.HasSmallDisk
        && !Deployment.Settings.Values.Keys.Any(static name => name.StartsWith("kv.history", StringComparison.Ordinal));

    /// <summary>Runs the plan to its end, or to the first broken promise.</summary>
    public Violation? Run()
    {
        try
        {
            Deployment.StartAll();
            if (Plan.IsConfined)
                AddConfinedUser();
            foreach (var operation in Plan.Operations)
            {
                Operation++;
                operation.Run(this);
                Deployment.Settle();
                Data.CheckMemory();
            }
            return null;
        }
        catch (ViolationException broken)
        {
            return new(broken.Rule, Operation, broken.Message + Deployment.Site.Logs);
        }
    }

    /// <summary>Notes that a data set is about to be written, perhaps onto itself.</summary>
    public void Add(DataSet set)
    {
        _fills[set.Prefix] = _fills.GetValueOrDefault(set.Prefix) + 1;
        _written.Add(set);
        Demand.Add(set);
    }

    public void AddCopyOf(DataSet set)
    {
        for (var fill = 0; fill < _fills.GetValueOrDefault(set.Prefix); fill++)
            Demand.Add(set);
    }

    public void AddCopyOfAll() => _written.ForEach(Demand.Add);

    /// <summary>The most bytes that one key of a data set has.</summary>
    public long BytesOfKeyIn(DataSet set) =>
        Math.Max(_fills.GetValueOrDefault(set.Prefix), 1) * Demand.BytesOfKeyIn(set);

    public void Dispose()
    {
        Deployment.Site.Dispose();
        Oracles.Dispose();
    }

    private void AddConfinedUser()
    {
        string[] command = [.. ReplyJudge.ConfinedUser];
        Oracles.CallBoth(command);
        Deployment.Call(0, command).Text.ShouldBe("OK");
        Deployment.Site.Await(() => Deployment.Running.All(node => !Deployment.Call(node, "AUTH", "app", "any").IsError)
            ? null
            : "a node does not learn of a user");
    }
}
