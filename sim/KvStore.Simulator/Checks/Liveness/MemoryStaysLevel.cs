using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Liveness;

/// <summary>A sick minority makes neither the tombstones nor the queues of a healthy node grow for good.</summary>
internal sealed class MemoryStaysLevel(RunView view) : Invariant(view)
{
    /// <summary>Well above what all clients of a run have in flight.</summary>
    private const int MaxWaiting = 64;

    /// <summary>The voters wait for 20 s before they give up tombstones. The rest is for the collection.</summary>
    private static readonly TimeSpan MaxExcess = TimeSpan.FromSeconds(40);

    private readonly Dictionary<Machine, TimeSpan> _withinLimitAt = [];

    public override string Name => "memory stays level";

    public override bool Applies => View.Plan.Liveness is not null;

    public override void AtCheckpoint(Machine machine)
    {
        if (View.Now <= View.Plan.Faulty || View.Now > View.Plan.VerdictAt || !machine.IsHealthy)
            return;
        var (replica, limit) = (machine.Process!.Replica!, View.Plan.Replica.MemoryLimitBytes);
        if (Math.Max(machine.Process.OpenBatches, replica.Leadership.Forwards.Pending) > MaxWaiting)
            Fail($"more than {MaxWaiting} requests wait at {machine}{ClusterReport.Of(View)}");
        if (limit == 0)
            return;
        Checked();
        if (replica.Data.MemoryBytes <= limit)
            _withinLimitAt[machine] = View.Now;
        else if (View.Now - _withinLimitAt.GetValueOrDefault(machine, View.Plan.Faulty) > MaxExcess)
            Fail($"{machine} has been above its limit for {MaxExcess.TotalSeconds} s{ClusterReport.Of(View)}");
    }
}
