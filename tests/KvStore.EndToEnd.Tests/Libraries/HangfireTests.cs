using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Hangfire with producers and workers on each node. The output counts lost and repeated jobs.</summary>
[Trait("Category", "Slow")]
public sealed class HangfireTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly int Jobs = Races.UpTo(10_000);

    private ClusterUnderTest _cluster = null!;
    private HangfireLoad _load = null!;

    public async Task InitializeAsync()
    {
        _cluster = await ClusterUnderTest.StartAsync(3);
        _load = await HangfireLoad.StartAsync(_cluster.Nodes.Select(static node => $"127.0.0.1:{node.GatewayPort}"));
    }

    public async Task DisposeAsync()
    {
        await _load.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_job_runs_once_on_a_healthy_cluster()
    {
        await _load.EnqueueAsync(Jobs);
        await FinishAsync();

        _load.Refusals.ShouldBeEmpty();
        _load.Lost.ShouldBeEmpty();
        _load.Repeated.ShouldBeEmpty();
    }

    [Fact]
    public async Task Each_job_runs_once_across_a_rolling_restart()
    {
        // A follower first, then the leader, then its successor.
        foreach (var node in new[] { 2, 0, 1 })
        {
            await RestartUnderLoadAsync(_cluster.Nodes[node], (Jobs + node) / 3, static async stopping =>
            {
                stopping.Terminate();
                (await stopping.WaitForExitAsync()).ShouldBe(0, stopping.Output);
            });
        }
        await FinishAsync();

        _load.Lost.ShouldBeEmpty();
        _load.Repeated.ShouldBeEmpty();
    }

    [Fact]
    public async Task No_job_is_lost_when_the_leader_is_killed_and_returns_with_its_data()
    {
        var name = (await _cluster.Nodes[0].InfoAsync())["leader"];
        var (index, leader) = _cluster.Nodes.Index().Single(node => node.Item.Name == name);

        await RestartUnderLoadAsync(leader, Jobs, async killed =>
        {
            await killed.KillAsync();
            await _load.UntilMoreHaveRunAsync(Jobs / 10);
        });
        await FinishAsync();

        _load.Lost.ShouldBeEmpty();
        // The other nodes run a job again if they had not received the leader's record of its first run.
        _load.Repeated.ShouldAllBe(job => _load.NodesThatRan(job).First() == index);
    }

    private async Task RestartUnderLoadAsync(NodeUnderTest node, int jobs, Func<NodeUnderTest, Task> stopAsync)
    {
        var enqueued = _load.EnqueueAsync(jobs);
        await _load.UntilMoreHaveRunAsync(jobs / 10);
        await stopAsync(node);
        var restarted = await _cluster.RestartAsync(node);
        await _cluster.WaitUntilReadyAsync();
        await restarted.WaitUntilWritableAsync();
        await enqueued;
    }

    private async Task FinishAsync()
    {
        await _load.UntilIdleAsync();
        output.WriteLine(
            $"{_load.Accepted} jobs: {_load.Lost.Count} lost, {_load.Repeated.Count} repeated, "
            + $"{_load.RunElsewhere} run on another node; Enqueue failed {_load.Refusals.Count} times");
        foreach (var job in _load.Lost.Concat(_load.Repeated).Take(20))
            output.WriteLine(_load.Describe(job));
        _load.Accepted.ShouldBe(Jobs);
        _load.RunElsewhere.ShouldBePositive();
    }
}
