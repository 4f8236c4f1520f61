using System.Net.Sockets;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>Clients on several nodes that increment one counter, and the checks of their replies.</summary>
internal sealed class CounterLoad(ITestOutputHelper output, Func<string> logs)
{
    private const int ClientsPerNode = 2;

    /// <summary>Enough increments for each client to overlap with the others.</summary>
    private const int Progress = 100;

    private readonly List<Incrementer> _clients = [];

    public IReadOnlyList<Incrementer> Clients => _clients;

    /// <summary>Starts clients on a node.</summary>
    public async Task AddAsync(string node, Func<Task<NetworkStream>> connect)
    {
        for (var i = 0; i < ClientsPerNode; i++)
            _clients.Add(new Incrementer(node, await connect()));
    }

    /// <summary>Waits until every connected client has succeeded many more times.</summary>
    public Task UntilProgressAsync(string? exceptOn = null)
    {
        var goals = _clients.Where(c => c.Node != exceptOn).ToDictionary(c => c, c => c.Successes + Progress);
        return Eventually.AreTrueAsync(
            () => Task.FromResult(goals.All(static goal => goal.Key.HasEnded || goal.Key.Successes >= goal.Value)),
            () => $"the clients stand still at {string.Join(", ", _clients.Select(c => c.Successes))}\n{logs()}");
    }

    /// <summary>Lets the clients make more progress, stops them, and reports what they saw.</summary>
    public async Task FinishAsync()
    {
        await UntilProgressAsync();
        await Task.WhenAll(_clients.Select(static client => client.StopAsync()));
        foreach (var client in _clients)
        {
            output.WriteLine(
                $"{client.Node}: {client.Successes} increments, longest gap {client.LongestGap.TotalSeconds:F2} s, "
                + $"{client.Errors.Count} errors {string.Join("; ", client.Errors.Distinct())}");
        }
        output.WriteLine(logs());
    }

    /// <summary>Checks that the counter's final value agrees with the replies.</summary>
    /// <param name="counter">The final value.</param>
    /// <param name="failedLeader">
    /// A leader that was killed or paused. The last increments of its own clients may not have reached a peer.
    /// </param>
    public void ShouldExplain(long counter, string? failedLeader = null)
    {
        var kept = _clients.Where(c => c.Node != failedLeader).SelectMany(static c => c.Values).ToList();
        (kept.Count - kept.Distinct().Count()).ShouldBe(0, "values were returned twice, so increments were lost");
        var returned = _clients.SelectMany(static c => c.Values).ToHashSet();
        counter.ShouldBeGreaterThanOrEqualTo(returned.Max());
        (counter - returned.Count).ShouldBeLessThanOrEqualTo(
            _clients.Sum(static c => c.Uncertain), "the counter has increments that no client asked for");
    }

    /// <summary>Checks that each client kept its connection, and that at most its command in flight failed.</summary>
    public static void ShouldHaveLostAtMostOneReply(IEnumerable<Incrementer> clients)
    {
        foreach (var client in clients)
        {
            client.WasDisconnected.ShouldBeFalse(client.Node);
            client.Errors.ShouldAllBe(static error => Incrementer.IsTimeout(error));
            client.Errors.Count.ShouldBeLessThanOrEqualTo(1, client.Node);
        }
    }
}
