using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Operations;

namespace KvStore.Crossing.Tests.Plans;

/// <summary>
/// Draws a plan from a seed. As in swarm testing (Groce and others, 2012), a plan has few data sets and few kinds of
/// operations, so that those go deep. Every plan ends with a restart, an audit, and the deletion of all data.
/// </summary>
internal sealed partial class PlanGenerator
{
    /// <summary>The most members of a type that has only numbers.</summary>
    private const int MaxNumbers = 1_000;

    private static readonly int[] ValueSizes = [20, 200, 1_500, 16_000, DataSet.MaxValueBytes];
    private static readonly DataKind[] CoolableKinds = [.. DataKind.All.Where(static kind => kind.MayBeCold)];
    private static readonly Medium[] CommonMedia = [Medium.Backup, Medium.Export, Medium.RdbFile, Medium.History];

    private readonly Random _random;
    private readonly bool _changesLimits;
    private readonly Plan _plan;

    // The data sets that no request has emptied.
    private readonly List<DataSet> _sets = [];
    private SettingMix _settings;
    private int _createdSets;
    private bool _hasLargeSet;

    private PlanGenerator(int seed, Scale scale)
    {
        (_random, _changesLimits) = (new(seed), ChangesLimits(seed));
        var groups = _random.OneIn(5) ? 2 : 1;
        // Six real nodes would need too much of a machine.
        var mayHavePeers = groups == 1 || (!scale.IsReal && _random.OneIn(2));
        var groupSize = mayHavePeers && (_random.OneIn(2) || (_changesLimits && _random.OneIn(2))) ? 3 : 1;
        _settings = SettingMix.Draw(_random, groups * groupSize, scale);
        _plan = new()
        {
            Seed = seed,
            Scale = scale,
            Groups = groups,
            GroupSize = groupSize,
            DiskBytes = _random.OneIn(4) ? scale.LargeBytes * _random.OneOf(3, 4, 8) / 4 : 32 * scale.LargeBytes,
            Redis = _random.OneOf(RedisProcess.Program, RedisProcess.Program8),
            RedisDatabase = _random.OneOf(Plan.Databases[0], Plan.Databases[2]),
            IsConfined = _random.OneIn(6),
            Settings = _settings,
        };
        if (_changesLimits)
            _plan = DrawMachines();
        _settings = _plan.Settings;
    }

    private Scale Scale => _plan.Scale;

    private int Node => _random.Next(_plan.Nodes);

    public static Plan Draw(int seed, Scale scale) => new PlanGenerator(seed, scale).Draw();

    private Plan Draw()
    {
        List<Operation> operations = _plan.Groups > 1 && _random.OneIn(2) ? [new Rebalance()] : [];
        for (var sets = _random.OneOf(1, 1, 2); sets > 0; sets--)
            operations.AddRange(FirstData());
        // Operators often turn features on for data that they already have.
        var beginsPlain = _settings.IsDurable && _random.OneIn(3);
        operations.AddRange(beginsPlain ? [new Reconfigure(_settings)] : []);
        operations.AddRange(_changesLimits ? Episode() : []);
        var procedures = Procedures().Where(_ => _random.OneIn(2)).ToList();
        for (var count = _random.Next(4, 10); count > 0; count--)
            operations.Add(procedures.Count > 0 && _random.OneIn(3) ? _random.OneOf(procedures)() : Request());
        operations.AddRange(_changesLimits && _random.OneIn(3) ? Episode() : []);
        operations.AddRange(_settings.IsDurable ? [Reconfiguration(), Request()] : []);
        operations.AddRange([new Audit(), new Flush(Node, Database: null), new Audit()]);
        return _plan with { Operations = operations, Settings = beginsPlain ? SettingMix.Default : _plan.Settings };
    }

    // Data that has been in use has patches, deadlines and indexes.
    private IEnumerable<Request> FirstData()
    {
        var fill = NewData(Wrapping.Pipeline);
        yield return fill;
        if (_random.OneIn(2))
            yield return new Sweep(Node, fill.Set, fill.Set.Kind.Patch, Wrapping.Pipeline);
        if (_random.OneIn(4))
            yield return new Sweep(Node, fill.Set, Sweep.Expire, Wrapping.Pipeline);
        if (_random.OneIn(3) && MayIndex(fill.Set))
            yield return Query(fill.Set);
    }

    private IEnumerable<Func<Operation>> Procedures()
    {
        var (hasPeers, isDurable) = (_plan.GroupSize > 1, _settings.IsDurable);
        if (_plan.Groups > 1)
            yield return static () => new Rebalance();
        if (isDurable)
        {
            yield return () => new Save(Node);
            yield return Reconfiguration;
        }
        if (isDurable || hasPeers)
            yield return () => Outage(Node, hasPeers && _random.OneIn(2) ? Request() : null);
        if (hasPeers)
            yield return () => new Replace(Node);
        // A node that is cut off reaches no other group. One without a disk is cut off in an episode.
        if (hasPeers && isDurable && _plan.Groups == 1)
            yield return () => new Partition(NewData(Wrapping.Pipeline), IsBrief: _random.OneIn(3));
        if (hasPeers && isDurable)
            yield return () => new FlipBit(_random.Next());
        if (hasPeers && isDurable && !Scale.IsReal)
            yield return () => new BadReads(Node, AreSlow: _random.OneIn(2), Request());
        foreach (var medium in Scale.IsReal ? CommonMedia : [])
            yield return () => new RoundTrip(Node, medium);
    }

    private Reconfigure Reconfiguration() => new(_settings = SettingMix.Draw(_random, _plan.Nodes, Scale, _settings));

    private Request Request()
    {
        if (_sets.Count == 0)
            return NewData(Wrapping.Pipeline);
        var set = _random.OneOf(_sets);
        return _random.Next(32) switch
        {
            < 3 => RandomCommands(),
            < 8 when set.Kind.Extremes.Count > 0 => new Extreme(Node, set, _random.OneOf(set.Kind.Extremes), Wrap()),
            < 10 when MayIndex(set) => Query(set),
            10 => new Fill(Node, set, Wrapping.Pipeline),
            11 => NewData(Wrap()),
            12 => new Swap(Node, set.Database),
            13 or 14 => Removal(set),
            _ => new Sweep(Node, set, _random.OneOf(Sweep.Lines(set.Kind)), Wrap()),
        };
    }

    private bool MayIndex(DataSet set) =>
        set.Kind.Index is not null && set.Database == 0 && _plan.ModuleDatabase == 0;

    // An index works on threads of its own, and the simulator's queue of events is for one thread.
    private Request Query(DataSet set) =>
        Scale.IsReal ? new IndexQuery(Node, set) : new Sweep(Node, set, set.Kind.Read, Wrapping.Pipeline);

    private Request Removal(DataSet set)
    {
        _sets.Remove(set);
        return _random.OneIn(4)
            ? new Flush(Node, set.Database)
            : new Sweep(Node, set, _random.OneOf(Sweep.Delete, Sweep.Move), Wrap());
    }

    private Generated RandomCommands()
    {
        var family = _random.OneOf(Generated.FamiliesOf(_plan.Redis));
        var database = family == typeof(JsonGenerator) ? _plan.ModuleDatabase : _plan.RedisDatabase;
        return new(Node, database, family, _random.Next(), Wrap());
    }

    private Wrapping Wrap() => _random.OneOf(Enum.GetValues<Wrapping>());

    private Fill NewData(Wrapping wrapping)
    {
        var kind = _random.OneOf(_random.OneIn(3) ? DataKind.All : CoolableKinds);
        var (values, valueBytes) = kind.HasValues ? DrawSize() : (_random.Next(1, MaxNumbers), sizeof(double));
        return NewData(kind, DrawKeys(kind, values), values, valueBytes, wrapping);
    }

    private Fill NewData(DataKind kind, int keys, int values, int valueBytes, Wrapping wrapping)
    {
        // Some hashes are beside the types of modules, where they can have an index.
        var isInRedis = kind.IsInRedis && (kind.Index is null || !_random.OneIn(3));
        var database = isInRedis ? _plan.RedisDatabase : _plan.ModuleDatabase;
        var name = $"d{_createdSets++}";
        _sets.Add(new(_random.OneIn(2) ? $"{name}:" : $"{{{name}}}:", kind, database, keys, values / keys, valueBytes));
        return new(Node, _sets[^1], wrapping);
    }

    private (int Values, int ValueBytes) DrawSize()
    {
        var bytes = _random.OneOf(Scale.SmallBytes, Scale.MediumBytes, Scale.LargeBytes);
        if (bytes == Scale.LargeBytes && _hasLargeSet)
            bytes = Scale.SmallBytes;
        return DrawSize(bytes);
    }

    private (int Values, int ValueBytes) DrawSize(long bytes)
    {
        _hasLargeSet |= bytes == Scale.LargeBytes;
        var valueBytes = (int)Math.Max(_random.OneOf(ValueSizes), bytes / Scale.MaxValues);
        return ((int)(bytes / valueBytes), valueBytes);
    }

    // A few huge keys, or many small ones.
    private int DrawKeys(DataKind kind, int values)
    {
        if (!kind.HasMembers)
            return values;
        var many = kind.HasValues ? values / 3 : 20;
        return Math.Clamp(_random.OneOf(1, 1, 3, many), 1, values);
    }
}
