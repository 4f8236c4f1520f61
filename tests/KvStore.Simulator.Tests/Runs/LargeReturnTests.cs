using System.Text;
using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Returning;
using KvStore.Node.Log;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A forgotten node returns with many times the values that it may keep in memory.</summary>
public sealed class LargeReturnTests : IDisposable
{
    private const int ValuesInMemory = 100_000;
    private const int ValueBytes = 16_000;

    private FaultyDiskStage _stage = new(3, forgetAfterMs: 5_000, valuesInMemoryBytes: ValuesInMemory);

    private int Keys { get; set; } = 40;

    private Machine Node => _stage.Cluster.Machines[0];

    private Machine Peer => _stage.Cluster.Machines[1];

    private HeldReturn? Held => Node.Process?.Replica?.Returns.Held.All is [var first, ..] ? first : null;

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(true, ValuesInMemory)]
    [InlineData(false, 4 << 20)]
    public void The_values_go_to_the_log_in_steps_and_are_merged_from_there(bool hasColdValues, int stepBytes)
    {
        var mostBytes = 0L;
        if (!hasColdValues)
            KeepValuesInMemory();
        Return();

        RunUntil(() =>
        {
            var inMemory = Held?.Writes.Where(static write => !write.IsStub).Sum(static write => write.Length);
            mostBytes = Math.Max(mostBytes, inMemory ?? 0);
            return Node.Disk!.Files.Contains(SetAsideBackups.MergedName);
        });

        mostBytes.ShouldBeInRange(1, stepBytes);
        AllIsMerged();
        Contents(SetAsideBackups.MergedName).ShouldContain(Value(Keys - 1));
    }

    [Fact]
    public void Without_cold_values_a_snapshot_and_a_kill_lose_none_of_the_logged_values()
    {
        KeepValuesInMemory();
        Return();
        RunUntil(() => Held is { Pages.IsCold: true });
        SnapshotWhileCutOff();

        _stage.Cluster.Kill(Node);
        _stage.Cluster.Network.MendAll();
        _stage.Cluster.Start(Node);

        AllIsMerged();
    }

    [Theory]
    [InlineData("copying", false)]
    [InlineData("copying", true)]
    [InlineData("loading", false)]
    [InlineData("loading", true)]
    [InlineData("merging", false)]
    public void A_kill_at_any_phase_loses_nothing(string phase, bool isAfterSnapshot)
    {
        Return();
        RunUntil(() => Held is { } held && phase == (held.IsInKeyspace ? "copying"
            : held.Item.Phase == ReturnPhase.Loading ? "loading"
            : "merging"));
        _stage.Run(seconds: 0.001);
        if (isAfterSnapshot)
            SnapshotWhileCutOff();

        _stage.Cluster.Kill(Node);
        _stage.Cluster.Network.MendAll();
        _stage.Cluster.Start(Node);

        AllIsMerged();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_snapshot_may_replace_the_files_that_have_the_values(bool isCopying)
    {
        Return();
        RunUntil(() => Held?.IsInKeyspace == isCopying);
        _stage.Run(seconds: 0.001);

        SnapshotWhileCutOff();
        _stage.Cluster.Network.MendAll();

        AllIsMerged();
    }

    [Fact]
    public void A_copy_that_a_snapshot_has_interrupted_survives_a_kill_after_the_load()
    {
        Return();
        RunUntil(() => Held is { IsInKeyspace: true });
        _stage.Run(seconds: 0.001);
        SnapshotWhileCutOff();
        _stage.Cluster.Network.MendAll();
        RunUntil(() => Held is { Item.Phase: ReturnPhase.Merging });

        _stage.Cluster.Kill(Node);
        _stage.Cluster.Start(Node);

        AllIsMerged();
    }

    [Fact]
    public void A_disk_that_has_shrunk_does_not_restart_the_copy_with_one_snapshot_after_another()
    {
        Keys = 150;
        Return();

        // Three times the data, where the ceiling expects four.
        Node.Disk!.Capacity = (3L * 2 * Keys * ValueBytes) + (4 << 20);

        AllIsMerged();
    }

    [Fact]
    public void A_value_that_cannot_be_read_is_waited_for()
    {
        Return();
        RunUntil(() => Held is not null);
        Flip(Keys - 10);
        _stage.Run(seconds: 5);
        Held!.IsInKeyspace.ShouldBeTrue();

        Flip(Keys - 10);

        AllIsMerged();
    }

    [Fact]
    public void Writes_that_cannot_be_merged_are_set_aside_with_their_values()
    {
        Return(first: "FLUSHALL");

        RunUntil(() => Node.Disk!.Files.Any(SetAsideBackups.IsBackup));

        var backup = Contents(Node.Disk!.Files.Single(SetAsideBackups.IsBackup));
        Enumerable.Range(0, Keys).ShouldAllBe(key => backup.Contains(Value(key), StringComparison.Ordinal));
    }

    private static string Value(int key) => $"<{key}>".PadRight(ValueBytes, 'x');

    // Such a node takes larger steps, so it needs more keys.
    private void KeepValuesInMemory()
    {
        _stage.Dispose();
        (_stage, Keys) = (new(3, forgetAfterMs: 5_000), 200);
    }

    private void Return(string first = "PING")
    {
        _stage.Ask(Node, "SET deleted 1");
        _stage.Run(seconds: 1);
        var id = ReplicaOf(Node).Status.ReplicaId;
        CutOff();
        _stage.Ask(Node, "CONSISTENCY one", first, "DEL deleted");
        for (var key = 0; key < Keys; key++)
            _stage.Ask(Node, "CONSISTENCY one", $"SET k{key} {Value(key)}", $"HSET hash f{key} {Value(-key)}");
        _stage.Cluster.Kill(Node);
        RunUntil(() => ReplicaOf(Peer).Status.Registry.Find(id) is { Forgotten: true });
        _stage.Cluster.Network.MendAll();
        _stage.Cluster.Start(Node);
    }

    private void CutOff()
    {
        foreach (var peer in _stage.Cluster.Machines.Skip(1))
        {
            _stage.Cluster.Network.Cut(Node.Name, peer.Name);
            _stage.Cluster.Network.Cut(peer.Name, Node.Name);
        }
        _stage.RunUntilOutOfTerm(Node);
    }

    // During a return, only a disk that is short of space takes a snapshot.
    private void SnapshotWhileCutOff()
    {
        CutOff();
        var disk = Node.Process!.Disk!;
        disk.StartSnapshot().ShouldBeNull();
        RunUntil(() =>
        {
            typeof(DiskRoom).GetProperty(nameof(DiskRoom.IsTight))!.SetValue(disk.Log.Room, true);
            disk.SnapshotIfDue();
            return disk.Info.RunningSnapshotMs is not null;
        });
        RunUntil(() => Node.Disk!.Files.Any(static name => LogFormat.TrySnapshot(name, out _)));
        _stage.Run(seconds: 1);
    }

    private void AllIsMerged()
    {
        RunUntil(() => Node.Process!.Replica is { Ready: true } && Held is null);
        _stage.Run(seconds: 3);
        foreach (var machine in (Machine[])[Node, Peer])
        {
            _stage.Ask(machine, "CONSISTENCY one", "DBSIZE").ShouldBe($"{Keys + 1}");
            for (var key = 0; key < Keys; key++)
            {
                _stage.Ask(machine, "CONSISTENCY one", $"GET k{key}").ShouldContain($"<{key}>");
                _stage.Ask(machine, "CONSISTENCY one", $"HGET hash f{key}").ShouldContain($"<{-key}>");
            }
        }
        Node.Disk!.Files.ShouldNotContain(static name => SetAsideBackups.IsBackup(name));
    }

    private string Contents(string file)
    {
        var content = Node.Disk!.Find(file)!;
        var bytes = new byte[content.Length];
        content.Read(0, bytes);
        return Encoding.Latin1.GetString(bytes);
    }

    // A bit after the value's number, so that a second call undoes it.
    private void Flip(int key)
    {
        var (file, offset) = Node.Disk!.Files
            .Select(name => (name, Offset: Contents(name).IndexOf($"<{key}>", StringComparison.Ordinal)))
            .First(static found => found.Offset >= 0);
        Node.Disk.Find(file)!.Flip(new DiskRot(file, offset + (ValueBytes / 2), 0, RotPlace.Data));
    }

    private void RunUntil(Func<bool> isDone)
    {
        for (var steps = 0; !isDone(); _stage.Run(seconds: 0.001))
            (++steps).ShouldBeLessThan(120_000);
    }
}
