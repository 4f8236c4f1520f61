using KvStore.Backup.Undo;
using KvStore.Cli.Tests.Backup;
using KvStore.Core.Log;
using KvStore.History;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Whole nodes write their files under random commands, snapshots, kills and power cuts.</summary>
public sealed class RestoreAgreementTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-agreement-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Recovery_and_a_restore_of_latest_give_the_same_state_from_the_same_files(int nodes)
    {
        var (files, recovered) = Live(nodes, new Random(TestSeed.Value + nodes));
        recovered.Length.ShouldBeGreaterThan(10);

        // Without its newest snapshots, a restore must get there from each older base.
        var snapshots = files.Keys.Where(static name => LogFormat.TrySnapshot(name, out _)).ToList();
        snapshots.Count.ShouldBeGreaterThan(1);
        for (var kept = snapshots.Count; kept >= 0; kept--)
        {
            using var copy = new MomentCopy(new([]), static _ => { });
            var path = Path.Combine(_folder, $"{kept}.kvb");
            await copy.ReadAsync([new Files(files, snapshots[kept..])], moment: null, path, CancellationToken.None);
            MomentContents.Read(path).ShouldBe(recovered, $"from snapshot {kept}");
        }
    }

    // Nothing can be awaited while the stage's synchronization context is installed.
    private static (SortedDictionary<string, byte[]> Files, string[] Recovered) Live(int nodes, Random random)
    {
        using var stage = new FaultyDiskStage(nodes);
        var machines = stage.Cluster.Machines;
        var node = machines[random.Next(nodes)];
        for (var step = 1; step <= 300; step++)
        {
            stage.Ask(machines[random.Next(nodes)], Command(random).Split('\n'));
            stage.Run(seconds: random.NextDouble() / 10);
            if (step % 70 == 0)
                stage.Ask(node, "SAVE");
            if (step % 90 == 0)
                Restart(stage, step == 180 ? node : machines[random.Next(nodes)], random);
        }
        // The deadlines that are near must pass, because the two look at different times.
        stage.Run(seconds: 5);
        stage.Ask(node, "SET last 1");
        stage.Run(seconds: 1);
        foreach (var machine in machines)
            stage.Cluster.Kill(machine);
        var files = Copy(node.Disk!);
        stage.Cluster.Start(node);
        for (var ms = 0; ms < 30_000 && node.Process is not { Disk.History: not null }; ms++)
            stage.Run(seconds: 0.001);
        return (files, MomentContents.Of(FaultyDiskStage.ReplicaOf(node)));
    }

    private static void Restart(FaultyDiskStage stage, Machine machine, Random random)
    {
        if (random.Next(2) == 0)
            stage.Cluster.Kill(machine);
        else
            stage.Cluster.CutPower(machine);
        stage.Run(seconds: 3);
        foreach (var peer in stage.Cluster.Running.ToList())
            stage.Ask(peer, Command(random).Split('\n'));
        stage.Cluster.Start(machine);
        stage.Run(seconds: 15);
    }

    private static string Command(Random random)
    {
        var (k, n) = (random.Next(4), random.Next(1, 500));
        var (any, ms) = ($"{"shzljbx"[random.Next(7)]}{k}", random.Next(2) == 0 ? n : 100_000_000 + n);
        string[] commands =
        [
            $"SET s{k} {n} PX {ms}", $"MULTI\nINCRBY a {n}\nDECRBY b {n}\nEXEC", $"HSET h{k} f {n} g{n} 1",
            $"HPEXPIRE h{k} {ms} FIELDS 1 f", $"ZADD z{k} {n} m{n} 1 m", $"ZPOPMIN z{k}", $"RPUSH l{k} {n} x",
            $"LPOP l{k}", $"JSON.SET j{k} $ {{\"n\":1,\"t\":\"{new string('t', 5_000)}\"}} NX",
            $"JSON.NUMINCRBY j{k} $.n {n}", $"SETBIT b{k} {n * 5_000} 1", $"XADD x{k} * n {n}", $"BF.ADD f {n}",
            $"DEL {any}", $"PEXPIRE {any} {ms}", $"PERSIST {any}", $"RENAME {any} r", $"MOVE {any} 1",
            n % 20 == 0 ? "FLUSHDB" : $"SADD t{k} {n}",
        ];
        return commands[random.Next(commands.Length)];
    }

    private static SortedDictionary<string, byte[]> Copy(SimulatedDisk disk)
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var name in disk.Files.Concat(disk.History.Keys).Where(LogFormat.HasRecords))
        {
            var content = disk.Find(name) ?? disk.History[name].Content;
            content.Read(0, files[name] = new byte[content.Length]);
        }
        return files;
    }

    private sealed class Files(SortedDictionary<string, byte[]> files, List<string> hidden) : IHistorySource
    {
        public string Name => "files";

        public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<HistoryFile>>(
                [.. files.Where(f => !hidden.Contains(f.Key)).Select(f => new HistoryFile(f.Key, f.Value.Length))]);

        public ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
        {
            var count = (int)Math.Min(buffer.Length, files[file].Length - offset);
            files[file].AsMemory((int)offset, count).CopyTo(buffer);
            return new(count);
        }
    }
}
