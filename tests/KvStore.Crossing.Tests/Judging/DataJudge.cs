using System.Globalization;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>Compares the nodes' data with the oracles', and lets those follow justified evictions.</summary>
internal sealed class DataJudge(Deployment deployment, Oracles oracles, Demand demand, EvictionJudge evictions)
{
    /// <summary>Their replies are in memory together.</summary>
    private const int ReadsAtOnce = 64;

    private (int Starts, long Keys) _evictions;

    /// <summary>True under a policy of eviction, if the data may be at a limit or a node may lack room.</summary>
    public bool MayEvict => deployment.Settings.Has(SettingTable.Eviction)
        && (demand.IsNearLimit(deployment.Settings) || deployment.Aside is not null);

    /// <summary>Whether a node may have evicted keys since the last <see cref="FollowEvictions"/>.</summary>
    public bool HasEvicted => MayEvict && Evictions() != _evictions;

    /// <summary>Checks that each node has all data of the oracles, and no other.</summary>
    public void Audit()
    {
        foreach (var node in deployment.Running)
        {
            var difference = Plan.Databases.Select(database => Difference(node, database))
                .FirstOrDefault(static found => found is not null);
            if (difference is not null && !HasEvicted)
                throw new ViolationException(Rule.Data, $"n{node + 1}, {difference}");
        }
        if (!HasEvicted)
            return;
        FollowEvictions(duringWrites: false);
        Audit();
    }

    /// <summary>Checks that no node has far more in memory than it needs, such as values that could be cold.</summary>
    public void CheckMemory()
    {
        var needed = demand.MemoryBytes(deployment.Settings);
        foreach (var node in deployment.Running)
        {
            var info = deployment.Info(node);
            evictions.Observe(info);
            if (long.Parse(info["used_memory_dataset"], CultureInfo.InvariantCulture) is var used && used > 2 * needed)
                throw new ViolationException(Rule.Limits, $"n{node + 1} has {used} bytes, and needs {needed}");
        }
    }

    /// <summary>Deletes the evicted keys from the oracles.</summary>
    /// <param name="duringWrites">
    /// True if commands ran meanwhile. One of their keys may have been evicted and then written again, which is
    /// unpredictable. Such a key is deleted everywhere.
    /// </param>
    public void FollowEvictions(bool duringWrites)
    {
        while (HasEvicted)
        {
            _evictions = Evictions();
            deployment.Settle();
            foreach (var database in Plan.Databases)
                DropEvicted(database, mayDiffer: duringWrites);
        }
    }

    private static List<string> KeysOf(Caller client) =>
        [.. client.Call("KEYS", "*").Texts.Order(StringComparer.Ordinal)];

    private static IEnumerable<(string Key, string Difference)> Differences(
        Caller node, Caller oracle, List<string> keys)
    {
        foreach (var reads in KeyReads.Of(oracle, keys).Chunk(ReadsAtOnce))
        {
            var commands = Array.ConvertAll(reads, static read => read.Command);
            foreach (var (read, ours, theirs) in reads.Zip(node.CallAll(commands), oracle.CallAll(commands)))
            {
                if (!KeyReads.AreSame(read.Command, ours, theirs))
                    yield return (read.Key, ReplyJudge.Describe(read.Command, ours, theirs));
            }
        }
    }

    private (int Starts, long Keys) Evictions() =>
        (deployment.Starts, deployment.Running.Sum(node => deployment.Figure(node, "evicted_keys")));

    private string? Difference(int node, int database)
    {
        using var client = ConnectLocally(node, database);
        using var oracle = oracles.Connect(database);
        var (ours, theirs) = (KeysOf(client), KeysOf(oracle));
        if (theirs.Except(ours, StringComparer.Ordinal).ToList() is [var missing, ..] all)
            return $"database {database}: {all.Count} of {theirs.Count} keys are missing, such as {missing}";
        if (ours.Except(theirs, StringComparer.Ordinal).FirstOrDefault() is { } extra)
            return $"database {database}: the key {extra} should not exist";
        return Differences(client, oracle, theirs).Select(found => $"database {database}: {found.Difference}")
            .FirstOrDefault();
    }

    private void DropEvicted(int database, bool mayDiffer)
    {
        using var client = deployment.Site.Connect(deployment.RunningOr(0));
        using var oracle = oracles.Connect(database);
        client.Call("SELECT", $"{database}");
        var (ours, theirs) = (KeysOf(client), KeysOf(oracle));
        var evicted = theirs.Except(ours, StringComparer.Ordinal).ToList();
        evictions.Check(oracle, evicted);
        if (!mayDiffer)
            CheckEvictable(oracle, evicted);
        oracle.CallAll(evicted.Select(Deletion));
        if (!mayDiffer)
            return;
        var unpredictable = Differences(client, oracle, ours).Select(static found => found.Key).Distinct().ToList();
        oracle.CallAll(unpredictable.Select(Deletion));
        if (client.CallAll(unpredictable.Select(Deletion)).Find(static reply => reply.IsError) is { } refusal)
            throw new ViolationException(Rule.Deletions, Replies.Describe(refusal));

        static string[] Deletion(string key) => ["DEL", key];
    }

    private void CheckEvictable(Caller oracle, List<string> keys)
    {
        if (!deployment.Settings.Values[SettingTable.Eviction][0].StartsWith("volatile", StringComparison.Ordinal))
            return;
        var deadlines = oracle.CallAll(keys.Select(static key => (string[])["PEXPIRETIME", key]));
        if (deadlines.FindIndex(static deadline => deadline.Text == "-1") is >= 0 and var at)
            throw new ViolationException(Rule.Data, $"a volatile policy has evicted {keys[at]}, which has no deadline");
    }

    private Caller ConnectLocally(int node, int database)
    {
        var client = deployment.Site.Connect(node);
        client.CallAll([["CONSISTENCY", "one"], ["SELECT", $"{database}"]]).ShouldAllBe(static reply => !reply.IsError);
        return client;
    }
}
