using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>Names all that the target cannot store, before anything is written to it.</summary>
internal sealed class Preflight(SourceNode source, ExportTarget target, FollowOutput output)
{
    private readonly List<string> _obstacles = [];
    private readonly Dictionary<string, (long Count, KeyAddress First)> _keys = new(StringComparer.Ordinal);
    private long _checked;

    /// <summary>Indexes have no keys, so they do not stop an export.</summary>
    public static async Task WarnOfIndexesAsync(SourceNode source, FollowOutput output)
    {
        if (await source.TryAsync("FT._LIST") is { Items: [_, ..] indexes })
            output.Warn($"search indexes are not copied; create them with FT.CREATE: {string.Join(", ", indexes)}");
    }

    /// <summary>Throws with the list of obstacles, if there are any.</summary>
    /// <param name="isResumed">If so, the target has keys, and the source's are checked as they are copied.</param>
    public async Task RunAsync(bool isResumed)
    {
        await WarnOfIndexesAsync(source, output);
        var memory = await target.Node.InfoAsync("memory");
        if (memory["maxmemory"].FirstOrDefault("0") != "0" && memory["maxmemory_policy"].First() != "noeviction")
            _obstacles.Add("it may evict keys; set its maxmemory-policy to noeviction until the switch");
        if (!isResumed && ((await target.Node.UsedDatabasesAsync()).Count > 0
            || (await target.AskAsync("FUNCTION", "LIST")).Items.Count > 0))
            _obstacles.Add($"it has keys or functions; {FollowTarget.HowToEmpty}");
        var databases = await source.UsedDatabasesAsync();
        var last = databases.DefaultIfEmpty().Max();
        var selected = await target.Node.SendAllAsync([["SELECT", last], ["SELECT", 0]]);
        if (selected[0].IsError)
            _obstacles.Add($"it has no database {last}; start it with databases {last + 1} or more");
        foreach (var database in isResumed ? [] : databases)
        {
            await foreach (var keys in source.ScanAsync(database))
                await CheckAsync(database, keys);
        }
        _obstacles.AddRange(_keys.Select(
            static kind => $"it cannot store {kind.Key}: {kind.Value.Count}, such as {kind.Value.First}"));
        output.Progress.Clear();
        if (_obstacles.Count > 0)
            throw new FailedException($"the target cannot follow this cluster:\n  {string.Join("\n  ", _obstacles)}");
    }

    private async Task CheckAsync(int database, byte[][] keys)
    {
        var types = await source.AskAllAsync(keys.Select(static key => (KvValue[])["TYPE", key]));
        foreach (var (name, type) in keys.Zip(types))
        {
            if (target.Abilities.ObstacleTo(new(database, name), $"{type}") is { } obstacle)
                Count(obstacle, new(database, name));
            else if (ModuleValues.Named($"{type}") is not null
                && target.Abilities.ObstacleTo((await source.AskAsync("DUMP", name)).Bytes.Span) is { } layout)
                Count(layout, new(database, name));
        }
        if (!target.Abilities.HasFieldDeadlines)
        {
            var hashes = new DigestSink(KeyCopier.MaxValueBytes);
            await new KeyBatchReader(source, database, hashes).ReadAsync([.. keys.Where((_, i) => IsHash(types[i]))]);
            foreach (var (name, _) in hashes.Digests.Where(static hash => hash.Value.ExpiringFields.Count > 0))
                Count(TargetAbilities.NoFieldDeadlines, new(database, name));
        }
        output.Progress.Show($"checking: {_checked += keys.Length} keys");

        static bool IsHash(Reply type) => $"{type}" == "hash";
    }

    private void Count(string obstacle, KeyAddress key) =>
        _keys[obstacle] = _keys.TryGetValue(obstacle, out var seen) ? (seen.Count + 1, seen.First) : (1, key);
}
