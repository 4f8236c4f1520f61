using KvStore.Hosting.Startup;

namespace KvStore.Host.RedisConf;

/// <summary>Decides whether and where the node stores data, and which of Redis's files it imports.</summary>
internal static class StorageDirectives
{
    public static void Translate(Translation conf)
    {
        conf.Map("dir", "kv.data-folder", _ => conf.FullPath("data"));
        var (appendOnly, save) = (conf.Take("appendonly"), conf.Take("save"));
        var hasLog = appendOnly?.IsYes ?? false;
        if (save is { Words: var words } && (words.Length % 2 != 0 || !string.Concat(words).All(char.IsAsciiDigit)))
            throw save.Error("takes pairs of seconds and changes, or \"\"");
        // Redis takes snapshots unless told not to. A HOCON file has a log unless told not to.
        if (hasLog || save is { Words.Length: > 0 })
            conf.Set("kv.durability", true, hasLog ? appendOnly : save);
        else if (save is not null && (conf.HasRedisDefaults || appendOnly is not null))
            conf.Set("kv.durability", false, save);
        if (hasLog || !conf.HasRedisDefaults)
        {
            conf.Map("appendfsync", "kv.log.fsync",
                static d => d.Choose(("always", "always"), ("everysec", "interval"), ("no", "never")));
        }
        if (conf.HasRedisDefaults)
            ChooseImport(conf, hasLog ? appendOnly : null);
    }

    // Redis loads only one kind of file. The other may be months old.
    private static void ChooseImport(Translation conf, Directive? appendOnly)
    {
        var named = conf.Take("dbfilename");
        var snapshot = conf.FullPath(named?.Text ?? "dump.rdb");
        if (appendOnly is null)
        {
            conf.Set("kv.import.rdb-file", snapshot, named);
            return;
        }
        var name = conf.Take("appendfilename")?.Text ?? "appendonly.aof";
        var folder = conf.Take("appenddirname")?.Text ?? "appendonlydir";
        var (manifest, single) = (conf.FullPath(Path.Combine(folder, name + ".manifest")), conf.FullPath(name));
        var log = !FirstImport.MayExist(manifest) && File.Exists(single) ? single : manifest;
        conf.Set("kv.import.aof", log, appendOnly);
        if (FirstImport.MayExist(log) && conf.Take("aof-load-truncated") is { IsYes: false } strict)
            throw strict.Error("is not supported: check the AOF with redis-check-aof, then remove this directive");
        if (!FirstImport.MayExist(log) && File.Exists(snapshot))
            conf.Warn(appendOnly, $"finds no AOF and, as in Redis, does not load {snapshot}; \"kv import\" reads it");
    }
}
