using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A forgotten node returns on a disk that cannot keep its old files beside its load.</summary>
public sealed class CrampedReturnTests : IDisposable
{
    // The keys nearly reach the disk's ceiling, and a segment takes as much of the disk as one of 64 MiB does of 512.
    private const int DiskBytes = 64 << 20;
    private const int SegmentBytes = 8 << 20;
    private const int ValueBytes = 25_000;
    private const int Keys = 580;

    private readonly FaultyDiskStage _stage =
        new(3, forgetAfterMs: 5_000, valuesInMemoryBytes: 1 << 20, segmentBytes: SegmentBytes);

    public CrampedReturnTests()
    {
        foreach (var machine in _stage.Cluster.Machines)
            machine.Disk!.Capacity = DiskBytes;
        // The ceiling follows a smaller disk only after ten seconds.
        _stage.Run(seconds: 11);
    }

    private Machine Node => _stage.Cluster.Machines[0];

    private Machine Peer => _stage.Cluster.Machines[1];

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(450)]
    public void Its_empty_segments_leave_room_for_the_snapshot_that_frees_the_old_files(int rewrittenKeys)
    {
        Write(Keys, "old");
        _stage.Ask(Node, "SAVE").ShouldBe("OK");
        _stage.Run(seconds: 2);
        var id = ReplicaOf(Node).Status.ReplicaId;
        CutOff();
        Write(Keys, "new");
        Write(rewrittenKeys, "new");
        _stage.Cluster.Kill(Node);
        RunUntil(() => ReplicaOf(Peer).Status.Registry.Find(id) is { Forgotten: true });

        _stage.Cluster.Network.MendAll();
        _stage.Cluster.Start(Node);
        RunUntil(() => Node.Process is { Replica.Ready: true, Disk.Log.Rebuilds: > 0 });
        _stage.Run(seconds: 3);

        _stage.Ask(Node, "SAVE").ShouldBe("OK");
        for (var key = 0; key < Keys; key++)
            _stage.Ask(Peer, $"GETRANGE k{key} 0 2").ShouldBe("new");
    }

    private void Write(int keys, string start)
    {
        for (var key = 0; key < keys; key++)
            _stage.Ask(Node, "CONSISTENCY one", $"SET k{key} {start.PadRight(ValueBytes, 'x')}").ShouldBe("OK");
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

    private void RunUntil(Func<bool> isDone)
    {
        for (var steps = 0; !isDone(); _stage.Run(seconds: 0.1))
            (++steps).ShouldBeLessThan(1_200);
    }
}
