using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Operations;

namespace KvStore.Crossing.Tests.Plans;

/// <content>Draws unequal nodes, and episodes in which a limit changes or one key fills a node.</content>
internal sealed partial class PlanGenerator
{
    /// <summary>With this one, the default seeds that find mutants have fixed limits.</summary>
    private const int Salt = 1368;

    /// <summary>The free space that a file leaves, in times the data. A snapshot needs 1, and the manual 3.</summary>
    private static readonly double[] FreeShares = [6, 3, 2.5, 2, 1.5, 1.2, 0.5];

    private static readonly Medium[] MediaInsideNode =
        [Medium.ScheduledBackup, Medium.RdbFile, Medium.Download, Medium.Sync, Medium.ConsoleUndo];

    /// <summary>True for half of the seeds. It has its own stream, so the others draw nothing of this file.</summary>
    private static bool ChangesLimits(int seed) => new Random(seed ^ Salt).OneIn(2);

    private Plan DrawMachines()
    {
        var plan = _plan with { DiskBytes = Math.Min(_plan.DiskBytes, Scale.LargerDiskBytes) };
        if (plan.GroupSize == 1)
            return plan;
        if (_random.OneIn(6))
            plan = plan with { Settings = plan.Settings.WithoutDisk(plan.Nodes) };
        if (_random.OneIn(3))
            return plan;
        var onDisk = plan.Settings.IsDurable && _random.OneIn(2);
        return plan with
        {
            Small = new(Node, InMemory: !onDisk || _random.OneIn(2), onDisk),
            DiskBytes = onDisk ? Scale.LargeBytes * _random.OneOf(1, 2) : plan.DiskBytes,
        };
    }

    private Operation[] Episode()
    {
        List<Func<Operation[]>> episodes = [HugeKey];
        if (_settings.IsDurable)
            episodes.AddRange([FillingDisks, FillingDisks]);
        if (_plan.Small is not null)
            episodes.AddRange([SmallNodeAway, SmallNodeAway]);
        if (_plan is { GroupSize: > 1, Groups: 1 } && !_settings.IsDurable)
            episodes.Add(() => [new Partition(MuchData(), IsBrief: _random.OneIn(3))]);
        return _random.OneOf(episodes)();
    }

    private Operation[] FillingDisks()
    {
        Operation[] data = _random.OneIn(2) ? [DataOf(Scale.MediumBytes)] : [];
        var shares = _random.GetItems(FreeShares, _random.Next(1, 4)).OrderDescending();
        var stages = shares.Select(share => new FileStage(share, _random.OneIn(2) ? Request() : null)).ToList();
        return [.. data, new ForeignFile(_random.OneIn(3) ? null : Node, stages)];
    }

    private Operation[] SmallNodeAway() =>
        [new Absence(_plan.Small!.Node, IsCutOff: _random.OneIn(2), IsBrief: !_random.OneIn(3), MuchData())];

    // While a small node is away, its peers may outgrow it.
    private Operation Outage(int node, Request? meanwhile) => _plan.Small is null || meanwhile is null
        ? new Crash(node, meanwhile)
        : new Absence(node, IsCutOff: false, IsBrief: true, meanwhile);

    private Operation[] HugeKey()
    {
        _sets.Clear();
        var kind = _random.OneOf(DataKind.Huge(Scale.MediumBytes));
        var (values, valueBytes) = kind switch
        {
            { HasValues: false } => (Scale.MaxValues, sizeof(double)),
            // Each addition may write it again.
            { IsOneValue: true } => ((int)(Scale.MemoryBytes / 32 / DataSet.MaxValueBytes), DataSet.MaxValueBytes),
            _ => DrawSize(_random.OneOf(Scale.MediumBytes, Scale.LargeBytes)),
        };
        var fill = NewData(kind, keys: 1, values, valueBytes, Wrapping.Pipeline);
        return [new Flush(Node, Database: null), fill, .. ProceduresInsideNode()];
    }

    // A simulated node has only its snapshots and its loads.
    private IEnumerable<Operation> ProceduresInsideNode()
    {
        if (_settings.IsDurable)
            yield return new Save(Node);
        if (_plan.GroupSize > 1 && _random.OneIn(2))
            yield return new Replace(Node);
        foreach (var medium in Scale.IsReal ? _random.GetItems(MediaInsideNode, 3).Distinct() : [])
            yield return new RoundTrip(Node, medium);
    }

    private Fill MuchData() => DataOf(_random.OneOf(Scale.MediumBytes, Scale.LargeBytes));

    private Fill DataOf(long bytes)
    {
        var kind = _random.OneOf([.. DataKind.All.Where(static kind => kind.HasValues)]);
        var (values, valueBytes) = DrawSize(bytes);
        return NewData(kind, DrawKeys(kind, values), values, valueBytes, Wrapping.Pipeline);
    }
}
