using KvStore.Bloom;
using KvStore.Commands.Execution;
using KvStore.Serving;
using KvStore.Sketches.CountMin;
using KvStore.Sketches.Cuckoo;
using KvStore.Sketches.Digests;
using KvStore.Sketches.TopK;
using KvStore.TimeSeries;

namespace KvStore.Commands;

/// <summary>The built-in commands, and those of each module. Nothing else refers to a module's project.</summary>
public static class StoreCommands
{
    /// <summary>The newest version of Redis whose data commands are all in the table.</summary>
    public const string RedisVersion = BuiltInCommands.RedisVersion;

    /// <summary>The one table that drives lookup, arity, gates, key positions, help and introspection.</summary>
    public static CommandTable Table { get; } = BuiltInCommands.TableWith(
        new BloomModule(),
        new RedisBloomModule(),
        new CuckooModule(),
        new CountMinModule(),
        new TopKModule(),
        new DigestModule(),
        new SeriesModule());
}
