using KvStore.Backup.Redis;
using KvStore.Hosting.Startup;
using KvStore.Node;

namespace KvStore.Host.RedisConf;

/// <summary>Decides whether and where the node stores data, and which of Redis's files it imports and saves.</summary>
internal static class StorageDirectives
{
    private const string DefaultPoints = "3600 1 300 100 60 10000";

    public static void Translate(Translation conf)
    {
        conf.Map("dir", _ => conf.FullPath("data"));
        var (appendOnly, save) = (conf.Take("appendonly"), conf.Take("save"));
        var hasLog = appendOnly?.IsYes ?? false;
        if (save is not null && !HasValidPoints(save))
            throw save.Error("takes pairs of seconds and changes, or \"\"");
        // Redis takes snapshots unless told not to. A HOCON file has a log unless told not to.
        if (hasLog || save is { Words.Length: > 0 })
            conf.Set("kv.durability", true, hasLog ? appendOnly : save);
        else if (save is not null && (conf.HasRedisDefaults || appendOnly is not null))
            conf.Set("kv.durability", false, save);
        if (hasLog || !conf.HasRedisDefaults)
        {
            conf.Map("appendfsync",
                static d => d.Choose(("always", "always"), ("everysec", "interval"), ("no", "never")));
        }
        if (!conf.HasRedisDefaults)
            return;
        // Lines add up, and an empty one clears the earlier ones.
        var points = conf.TakeAll("save").Where(HasValidPoints).Aggregate(
            Array.Empty<string>(), static (all, next) => next.Words.Length == 0 ? [] : [.. all, .. next.Words]);
        conf.Set("kv.rdb.save", save is null ? DefaultPoints : string.Join(' ', points), save);
        ChooseFiles(conf, hasLog ? appendOnly : null);
    }

    private static bool HasValidPoints(Directive save) =>
        RdbSettings.ParsePoints(string.Join(' ', save.Words)) is not null;

    // Redis loads only one kind of file. The other may be months old.
    private static void ChooseFiles(Translation conf, Directive? appendOnly)
    {
        var named = conf.Take("dbfilename");
        var snapshot = conf.FullPath(named?.Text ?? "dump.rdb");
        var name = conf.Take("appendfilename")?.Text ?? "appendonly.aof";
        var folder = conf.Take("appenddirname")?.Text ?? "appendonlydir";
        var (manifest, single) = (conf.FullPath(Path.Combine(folder, name + ".manifest")), conf.FullPath(name));
        conf.Set("kv.rdb.file", snapshot, named);
        conf.Set("kv.rdb.aof-folder", conf.FullPath(folder), cause: null);
        conf.Set("kv.rdb.aof-file", single, cause: null);
        // Once a node has taken the folder over, its saves are all that is current.
        var isTakenOver = !FirstImport.MayExist(manifest) && AofPlaceholder.IsAt(single);
        if (appendOnly is null || isTakenOver)
            conf.Set("kv.import.rdb-file", snapshot, named);
        if (appendOnly is null)
            return;
        var log = !isTakenOver && !FirstImport.MayExist(manifest) && File.Exists(single) ? single : manifest;
        conf.Set("kv.import.aof", log, appendOnly);
        conf.ImportsAof = FirstImport.MayExist(log);
        if (conf.ImportsAof && conf.Take("aof-load-truncated") is { IsYes: false } strict)
            throw strict.Error("is not supported: check the AOF with redis-check-aof, then remove this directive");
        if (!isTakenOver && !FirstImport.MayExist(log) && File.Exists(snapshot))
            conf.Warn(appendOnly, $"finds no AOF and, as in Redis, does not load {snapshot}; \"kv import\" reads it");
    }
}
