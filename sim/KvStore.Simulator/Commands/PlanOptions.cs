using System.CommandLine;
using System.Globalization;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Commands;

// Without an option, clients use level one. The modes add the following, beyond what their descriptions below say:
// * --leader sends plain and read-modify-write commands in pipelines, scripts and transactions. Half of the seeds use
//   the default levels, some of them with kv.consistency.local.
// * --collections has the faults of --leader. Its clients push unique elements and pop them.
// * --linearizable and --quorum add changes of voters, transactions on lists and accounts, and renewals. In half of the
//   seeds, "weak" clients at levels one and leader share keys with the others.
// * --calm still delays, duplicates and reorders messages, and with --leader it has rolling restarts and handovers.
//   Once the cluster has formed, TIMEOUT, NOLEADER, NOQUORUM and LOADING are violations.
// * --resets has handovers, resets of up to 400 ms, and up to 10 % loss on all links.
// * --losses uses groups of two, three or five, all of them voters, with wait-for-majority. One node at a time freezes,
//   or loses its links and dies, and returns with its disk or without it. Clients also use a bank and search indexes.
//   At least half of the seeds have wait-for-copy = on.
// * --groups has one to three nodes in each group.
// * --chunks checks each place of a large string like a key. It does not combine with --collections.
// * --bulk lowers the thresholds for runs, JSON patches and messages in parts.
// * --modules uses so few items that the sketches are exact.
// * --cold runs durable nodes with frequent snapshots. Each start draws a tiny memory limit, or none.
// * --forgets has the voters forget a replica during a long partition. Without the option, a quarter of the seeds do.
// * --upgrades runs the same code with a lower protocol version as its old build. Only RollingUpgradeTests runs real
//   old code.
// * --protocol-20 lets all nodes lose their power. Without it only a minority does, and --leader and --collections add
//   changes of voters and a bank, and judge the whole run as at level linearizable.
// * --recoveries draws its own sizes, and the settings of kv.consistency and kv.cluster (SettingDraws).
// * --resizes has only faults that destroy no data.
// * --mishaps lets two sides commit apart, and the operator runs kv keep when asked. No such run is linearizable, so no
//   share of judged runs is required.

/// <summary>Options that stand over what a seed draws: to look at one size of cluster, or to measure.</summary>
internal sealed class PlanOptions
{
    private readonly Option<int?> _nodes =
        new("--nodes") { Description = "So many nodes, whatever the seed draws.", HelpName = "N" };
    private readonly Option<int?> _clients =
        new("--clients") { Description = "So many clients, whatever the seed draws.", HelpName = "N" };
    private readonly Option<int?> _think =
        new("--think-ms") { Description = "What a client waits between operations, on average.", HelpName = "MS" };
    private readonly Option<bool> _quorum =
        new("--quorum") { Description = "As --linearizable, at level quorum or all." };
    private readonly Option<bool> _linearizable =
        new("--linearizable") { Description = "As --leader or --collections, at level linearizable." };
    private readonly Option<bool> _leader =
        new("--leader") { Description = "Clients of all nodes at level leader, with transactions and scripts." };
    private readonly Option<bool> _collections =
        new("--collections") { Description = "As --leader, on lists, sets, sorted sets and streams, with blocking." };
    private readonly Option<bool> _forgets =
        new("--forgets") { Description = "The voters forget and replace silent replicas within seconds." };

    private readonly Option<bool> _chunks =
        new("--chunks") { Description = "Also large strings that are changed in place, and batches that yield." };
    private readonly Option<bool> _bulk =
        new("--bulk") { Description = "Small keys and values take the paths of large ones." };
    private readonly Option<bool> _modules =
        new("--modules") { Description = "Clients also use sketches and time series." };
    private readonly Option<bool> _databases =
        new("--databases") { Description = "Scripts also write to other databases, and flush single ones." };
    private readonly Option<bool> _cold =
        new("--cold") { Description = "Values of a few bytes leave memory, and their reads are slow or fail." };
    private readonly Option<bool> _pipelines =
        new("--pipelines") { Description = "Clients at level leader or above also pipeline transactions." };
    private readonly Option<bool> _resumes =
        new("--resumes") { Description = "Clients at level leader or above resume their sessions at other nodes." };
    private readonly Option<bool> _groups =
        new("--groups") { Description = "Two or three groups, and an operator who keeps moving slots between them." };
    private readonly Option<bool> _pins =
        new("--pins") { Description = "With --groups: the operator also adds, moves and removes pins." };
    private readonly Option<bool> _upgrades =
        new("--upgrades") { Description = "Nodes begin with the previous protocol, are upgraded, and some go back." };
    private readonly Option<bool> _disasters =
        new("--disasters") { Description = "Faults beyond the fault model of groups and quorums." };

    private readonly Option<bool> _calm =
        new("--calm") { Description = "No faults: sound networks, disks and clocks. No command may fail." };

    private readonly Option<bool> _resets =
        new("--resets") { Description = "With --leader or --collections: only short resets, and loss on all links." };

    private readonly Option<CopyMode?> _copyMode =
        new("--wait-for-copy") { Description = "That setting, instead of its default.", HelpName = "on|off" };

    private readonly Option<bool> _losses =
        new("--losses") { Description = "With --leader or --collections: only one failed node at a time." };

    private readonly Option<bool> _protocol20 =
        new("--protocol-20") { Description = "The rules of release 0.8.0, which apply until an upgrade is complete." };

    private readonly Option<bool> _recoveries =
        new("--recoveries") { Description = "Faults during takeovers, loads, merges, repairs and changes of voters." };

    private readonly Option<bool> _damage =
        new("--damage") { Description = "With --quorum or --linearizable: many disks lose sectors, with no operator." };

    private readonly Option<bool> _liveness =
        new("--liveness") { Description = "Only a majority is healed, and must serve without an operator." };

    private readonly Option<bool> _overload =
        new("--overload") { Description = "No faults, but clients that write more than the links can carry." };

    private readonly Option<bool> _resizes =
        new("--resizes") { Description = "With --linearizable: one node grows to three and five, and shrinks again." };

    private readonly Option<bool> _mishaps =
        new("--mishaps") { Description = "With --linearizable: an empty pair or an old copy commits on its own." };

    private readonly Option<bool> _watch =
        new("--watch") { Description = "On durable nodes, clients also mirror the database with KVWATCH." };

    private Option<int?>[] Numbers => [_nodes, _clients, _think];

    private Option<bool>[] Switches =>
    [
        _liveness, _groups, _pins, _disasters, _quorum, _linearizable, _leader, _collections, _chunks, _forgets, _calm,
        _upgrades, _bulk, _pipelines, _overload, _resizes, _mishaps, _watch, _modules, _cold, _resets, _losses,
        _recoveries, _damage, _databases, _protocol20, _resumes,
    ];

    /// <summary>Gives a command these options.</summary>
    public void AddTo(Command command)
    {
        foreach (var number in Numbers)
        {
            AtLeastOne(number);
            command.Options.Add(number);
        }
        foreach (var option in Switches)
            command.Options.Add(option);
        command.Options.Add(_copyMode);
        command.Validators.Add(result =>
        {
            if (Array.Find([_liveness, _overload], result.GetValue) is { } mode
                && (Switches.Except([mode, _groups, _protocol20]).Any(result.GetValue)
                    || Array.Exists(Numbers, number => result.GetResult(number) is not null)))
                result.AddError($"{mode.Name} draws its own sizes and levels, and combines only with --groups.");
            if (Array.Find([_resizes, _mishaps], result.GetValue) is { } growth
                && (!result.GetValue(_linearizable) || result.GetValue(_groups) || result.GetValue(_upgrades)))
                result.AddError($"{growth.Name} needs --linearizable, and no --groups or --upgrades.");
            if (result.GetValue(_mishaps) && (result.GetValue(_calm) || result.GetValue(_resizes)))
                result.AddError("--mishaps does not combine with --calm or --resizes.");
            if (Array.Find([_resets, _losses], result.GetValue) is { } ofLeader
                && !result.GetValue(_leader) && !result.GetValue(_collections))
                result.AddError($"{ofLeader.Name} needs --leader or --collections.");
            if (result.GetValue(_protocol20) && result.GetValue(_upgrades))
                result.AddError("--upgrades begins with protocol 20 by itself, and does not combine with it.");
            if (result.GetValue(_losses) && result.GetResult(_copyMode) is not null)
                result.AddError("--losses chooses wait-for-copy itself.");
            if (result.GetValue(_recoveries)
                && Array.Find([_calm, _resets, _losses, _resizes, _mishaps, _upgrades], result.GetValue) is { } other)
                result.AddError($"--recoveries has its own faults, and does not combine with {other.Name}.");
            var isStrong = result.GetValue(_quorum) || result.GetValue(_linearizable);
            Option<bool>[] withDamage =
                [_damage, _quorum, _linearizable, _collections, _chunks, _modules, _databases, _protocol20];
            if (result.GetValue(_damage) && (!isStrong || Switches.Except(withDamage).Any(result.GetValue)))
                result.AddError("--damage needs --quorum or --linearizable, and combines only with other workloads.");
            var hasModel = result.GetValue(_groups) || !result.GetValue(_protocol20) || isStrong;
            if (result.GetValue(_disasters) && (!hasModel || result.GetValue(_calm)))
                result.AddError("--disasters excludes --calm, and at protocol 20 needs --groups or a higher level.");
        });
    }

    /// <summary>The plan of a seed, with what was asked for.</summary>
    public RunPlan Draw(ParseResult parsed, long seed)
    {
        var plan = DrawMode(parsed, seed);
        if (parsed.GetValue(_copyMode) is { } mode)
            plan = plan with { Replica = plan.Replica with { CopyMode = mode } };
        return HasTerms(parsed) ? TermsPlan.Of(plan) : plan;
    }

    /// <summary>What has to be said with a seed to have the same plan again.</summary>
    public string Arguments(ParseResult parsed)
    {
        var arguments = new List<string>();
        foreach (var option in Numbers)
        {
            if (parsed.GetValue(option) is { } value)
                arguments.Add(string.Create(CultureInfo.InvariantCulture, $" {option.Name} {value}"));
        }
        foreach (var option in Switches)
        {
            if (parsed.GetValue(option))
                arguments.Add($" {option.Name}");
        }
        if (parsed.GetValue(_copyMode) is { } mode)
            arguments.Add($" {_copyMode.Name} {mode.ToString().ToLowerInvariant()}");
        return string.Concat(arguments);
    }

    private bool HasTerms(ParseResult parsed) => !parsed.GetValue(_protocol20) && !parsed.GetValue(_upgrades);

    private RunPlan DrawMode(ParseResult parsed, long seed)
    {
        if (parsed.GetValue(_liveness))
            return LivenessGenerator.Draw(seed, parsed.GetValue(_groups));
        if (parsed.GetValue(_overload))
            return OverloadPlan.Draw(seed, parsed.GetValue(_groups));
        var plan = PlanGenerator.Draw(seed) with
        {
            HasDisasters = parsed.GetValue(_disasters),
            HasTerms = HasTerms(parsed),
            HasUpgrades = parsed.GetValue(_upgrades),
        };
        if (parsed.GetValue(_forgets))
            plan = ReturnPlan.Of(plan);
        if (parsed.GetValue(_groups))
            plan = GroupPlan.WithGroups(plan);
        if (parsed.GetValue(_nodes) is { } nodes)
            plan = plan with { Nodes = nodes, Skews = [
                .. plan.Skews.Take(nodes), .. Enumerable.Repeat(TimeSpan.Zero, Math.Max(nodes - plan.Skews.Count, 0)),
            ], Replica = plan.Replica with { LeastVoters = Math.Min(plan.Replica.LeastVoters, nodes) } };
        if (parsed.GetValue(_clients) is { } clients)
            plan = plan with { Workload = plan.Workload with { Clients = clients } };
        if (parsed.GetValue(_think) is { } think)
            plan = plan with { Workload = plan.Workload with { Think = TimeSpan.FromMilliseconds(think) } };
        var level = parsed.GetValue(_linearizable) ? ConsistencyLevel.Linearizable : ConsistencyLevel.Quorum;
        var isStrong = parsed.GetValue(_quorum) || parsed.GetValue(_linearizable);
        if (parsed.GetValue(_collections))
            plan = LeaderPlan.WithCollections(plan);
        else if (parsed.GetValue(_leader) || isStrong)
            plan = LeaderPlan.Of(plan);
        if (isStrong)
            plan = ConsensusPlan.Of(plan, level);
        if (parsed.GetValue(_calm) || parsed.GetValue(_resets))
            plan = CalmPlan.Of(plan);
        if (parsed.GetValue(_resumes))
            plan = plan with { Workload = plan.Workload with { Resumes = true, Local = LocalCommands.Off } };
        plan = parsed.GetValue(_resets) ? BadLinksPlan.Of(plan) : plan;
        plan = parsed.GetValue(_recoveries) ? RecoveryPlan.Of(plan) : plan;
        plan = parsed.GetValue(_damage) ? DamagePlan.Of(plan) : plan;
        plan = parsed.GetValue(_losses) ? OneCopyPlan.WithLosses(plan, parsed.GetValue(_nodes)) : plan;
        plan = parsed.GetValue(_resizes) ? GrowthPlan.WithResizes(plan) : plan;
        plan = parsed.GetValue(_mishaps) ? GrowthPlan.WithMishap(plan) : plan;
        if (parsed.GetValue(_chunks))
            plan = PlanGenerator.WithChunks(plan);
        if (parsed.GetValue(_pipelines))
            plan = plan with { Workload = plan.Workload with { Pipelines = true } };
        if (parsed.GetValue(_modules))
            plan = plan with { Workload = plan.Workload with { Modules = true } };
        if (parsed.GetValue(_databases))
            plan = plan with { Workload = plan.Workload with { Databases = true } };
        plan = parsed.GetValue(_bulk) ? BulkPlan.Of(plan) : plan;
        plan = parsed.GetValue(_groups) ? GroupPlan.WithMoves(plan) : plan;
        plan = parsed.GetValue(_pins) ? GroupPlan.WithPins(plan) : plan;
        plan = plan with { HasWatchers = parsed.GetValue(_watch) };
        plan = parsed.GetValue(_upgrades) ? UpgradePlan.Of(plan) : plan;
        return parsed.GetValue(_cold) ? ColdPlan.Of(plan) : plan;
    }

    private static void AtLeastOne(Option<int?> option) => option.Validators.Add(result =>
    {
        if (result.Tokens is [var token] && int.TryParse(token.Value, out var value) && value < 1)
            result.AddError($"{option.Name} is at least 1.");
    });
}
