using System.Globalization;
using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;
using Xunit.Abstractions;

namespace KvStore.Crossing.Tests;

// The crossing test. The simulator crosses faults with replication, and the differential tests cross commands with
// Redis. This test crosses all features with each other. It needs redis7.4-server and redis8-server on the path.
//
//   dotnet build -c Release tests/KvStore.Crossing.Tests
//   alias cross='dotnet test -c Release --no-build tests/KvStore.Crossing.Tests'
//   KV_SEED=100 KV_CROSSING_SEEDS=50 cross --filter Simulated_nodes   # seeds 100 to 149
//   KV_CROSSING_SEEDS=12, cross --filter Simulated_nodes              # repeats seed 12 (note the comma)
//   KV_CROSSING_SEEDS=12, KV_SHRINK=1 cross --filter Simulated_nodes  # shrinks it if it fails
//   KV_CROSSING_SEEDS=7,12 cross --filter Real_nodes                  # these two, as root
//
// A failure prints the broken rule, and the plan as a list of operations.
//
// A seed draws a plan (PlanGenerator). Most features are off in most plans, so that the others go deep (swarm testing).
// PlanTests lists the pairs of features that 300 seeds do not bring together. A plan draws:
// * settings from SettingTable, in which every setting needs values or a reason for its exemption. Many differ between
//   nodes, and all but one change at a restart.
// * a shape: one or two groups of one or three nodes, a small or an ample disk, databases, hash tags, a confined user.
// * data of every type (DataKind), in a few huge keys or many small ones, with patches, deadlines and indexes. It often
//   exceeds the memory or the disk.
// * requests: one command on all keys, extreme arguments, and the differential generators, each in a pipeline, a
//   transaction or a script.
// * procedures: a snapshot, a restart with other settings, a new disk or a rebalance, and on real nodes also a backup,
//   an export, the RDB file and an undo.
// * faults: a kill, a partition until the node is forgotten, a flipped bit, and in the simulator slow and failing
//   reads.
//
// Half of the seeds also change the limits (PlanGenerator.Limits.cs). They draw:
// * a node with less memory or disk than the others. It is killed or cut off while they are written to, perhaps until
//   it is forgotten, and returns. A node without a disk also returns with writes of its own.
// * another program's file, which grows on one disk or on all, and is removed.
// * one huge key, with the procedures that run inside a node: a snapshot and a load, and on real nodes also a scheduled
//   backup, the RDB file by SAVE and by SYNC, and the console's download and undo.
//
// One client works through the plan, and the cluster settles after each operation, so an oracle can predict every reply
// (Oracles). The rules are:
// 1. A reply is the oracle's, or a refusal that changed nothing. A node may refuse only a heavy request, or when the
//    data is near a limit by the manual's figures (Demand). It never refuses a deletion.
// 2. In the end every node has the oracle's data. Only eviction drops keys, and only near a limit.
// 3. No node ends by itself, every node starts again, and the cluster heals without an operator.
// 4. A node stays within its memory and its disk.
// 5. A procedure that reports success has done what it says.
// 6. Keys are evicted only to make room for a write, or because an operator has lowered the limit (EvictionJudge).
// 7. A minority's shrunken disk causes no evictions or refusals at the majority, and its node does not lead without
//    room. Only a forgotten node may be outgrown. It then answers LOADING until the data fits.
//
// A simulated node has a simulated disk, and 32 MiB for its arena. One turn may allocate twice as much, which finds
// memory that nobody has counted. A real node has a tmpfs and 320 MiB. Its runtime is told that size, and the process
// is killed above it, as is kv. Beside a small node, the others have four times that memory.
//
// Limits:
// * Clients do not run concurrently. The simulator's modes and the scenarios in tests/chaos cover that.
// * While a node evicts, replies are not compared. A key that may have been evicted between two writes is then deleted
//   everywhere.
// * Rule 6 does not weigh the evicted keys in plans with both cold values and a limit of memory.
// * A node that is cut off has clients only with one group. Indexes are drawn only on real nodes, and no archive is.
// * It bounds the memory of a turn, and not its time.

/// <summary>
/// Crosses settings, types, requests, procedures and faults under hard limits of memory and disk, as Pebble's
/// metamorphic tests do: any mix must give Redis's answers.
/// </summary>
public sealed class CrossingTests(ITestOutputHelper output)
{
    /// <summary>
    /// <c>KV_CROSSING_SEEDS</c> is their number from <c>KV_SEED</c> on, or a list with commas. The default ones rename
    /// a huge key, replay patched documents, return with much data, and fill a disk in several ways. They must find
    /// this test's mutants. Those of the second line shrink a minority's disk and a single node's, and bring a small
    /// node back from a partition, from a kill without a disk, and to hot data beside its cold values. The last
    /// moves a hash of cold values.
    /// </summary>
    public static TheoryData<int> Seeds => Environment.GetEnvironmentVariable("KV_CROSSING_SEEDS") switch
    {
        null or "" =>
        [
            6, 26, 50, 436, 1110, 1124, 3041, 3130, 8031, 8082,
            2, 57, 211, 87, 20090, 22113,
        ],
        var list when list.Contains(',') => [.. list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Number)],
        var count => [.. Enumerable.Range(TestSeed.Value, Number(count))],
    };

    [ProgramsTheory(RedisProcess.Program, RedisProcess.Program8)]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Gate")]
    public Task Simulated_nodes_keep_every_promise(int seed) => RunAsync(PlanGenerator.Draw(seed, Scale.Simulated));

    [RealSiteTheory]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Slow")]
    public Task Real_nodes_keep_every_promise(int seed) => RunAsync(PlanGenerator.Draw(seed, Scale.Real));

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    // A run blocks its thread, which must not be one of xunit's.
    private Task RunAsync(Plan plan) => Task.Factory.StartNew(
        () => Judge(plan), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Judge(Plan plan)
    {
        if (Run(plan) is not { } violation)
            return;
        if (Environment.GetEnvironmentVariable("KV_SHRINK") == "1")
            (plan, violation) = Shrinker.Shrink(plan, violation, Run);
        Assert.Fail($"{violation}\n{plan}");
    }

    private Violation? Run(Plan plan)
    {
        using var trial = new Trial(plan);
        var violation = trial.Run();
        output.WriteLine($"{trial.Replies.Counts.Compared} replies compared, {trial.Replies.Counts.Refused} refusals");
        return violation;
    }
}

/// <summary>A theory that needs both versions of Redis, network namespaces and a tmpfs.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RealSiteTheoryAttribute : TheoryAttribute
{
    public RealSiteTheoryAttribute() => Skip = ProcessSite.IsPermitted
        ? ProgramsFactAttribute.ReasonToSkip([RedisProcess.Program, RedisProcess.Program8])
        : "network namespaces and mounts are not permitted here: run as root on Linux";
}
