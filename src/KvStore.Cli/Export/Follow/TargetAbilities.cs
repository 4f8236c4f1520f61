using System.Globalization;
using KvStore.Client;
using KvStore.Commands;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.DataTypes.Json;
using KvStore.DataTypes.Streams;
using KvStore.Migration.Errors;
using KvStore.Migration.Export;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>The data that only some versions of Redis and Valkey can store.</summary>
internal sealed record TargetAbilities(bool HasDocuments, bool HasFieldDeadlines, bool HasReleasedEntries)
{
    public const string NoFieldDeadlines = "hashes with deadlines of fields, which need Redis 7.4 or Valkey 9";

    private const string OwnLayout = "values of modules in a layout that only KvStore reads";

    private const int OldestVersion = 7;

    /// <summary>The types of modules that it has too.</summary>
    public IReadOnlyList<string> ModuleTypes { get; init; } = [];

    /// <summary>Its modules; empty if it does not list them.</summary>
    public IReadOnlyList<(string Name, long Version)> Modules { get; init; } = [];

    /// <summary>Asks the target, and refuses one that cannot follow.</summary>
    public static async Task<TargetAbilities> AskAsync(SourceNode target)
    {
        var info = await target.InfoAsync("default");
        string Text(string name) => info[name].FirstOrDefault("");
        var refusal = target.IsPartial ? "is a node of Redis Cluster; export into a single server"
            : !int.TryParse(Text("redis_version").Split('.')[0], CultureInfo.InvariantCulture, out var version)
                || version < OldestVersion ? "is older than Redis 7.0"
            : Text("role") != "master" ? $"is a replica; name its primary, {Text("master_host")}:{Text("master_port")}"
            : null;
        if (refusal is not null)
            throw new FailedException($"the target {target.Endpoint} {refusal}");
        var modules = StoreCommands.Table.Types.Modules;
        KvValue[] commands = ["JSON.SET", "HPEXPIREAT", "XNACK", .. modules.Select(static m => m.View.Describe)];
        var known = (await target.AskAsync(["COMMAND", "INFO", .. commands])).Items;
        var listed = (await target.TryAsync("MODULE", "LIST"))?.Items ?? [];
        return new(Has(0), Has(1), Has(2))
        {
            ModuleTypes = [.. modules.Where((_, i) => Has(3 + i)).Select(static module => module.TypeName)],
            Modules = [.. listed.Select(static m => ($"{m.Find("name")}", m.Find("ver")?.Integer ?? long.MaxValue))],
        };

        bool Has(int command) => known[command].Kind != ReplyKind.Null;
    }

    /// <summary>The error for a key that the target cannot store.</summary>
    public static FailedException Unstorable(KeyAddress key, string obstacle) =>
        new($"the target cannot store {obstacle}, such as {key}");

    /// <summary>The kind of keys that this one belongs to, if the target cannot store them; otherwise null.</summary>
    public string? ObstacleTo(KeyAddress key, string type) =>
        ExportCheckpoint.IsReserved(key.Name.AsMemory().Span) ? "keys whose names the export uses itself"
        : ModuleValues.Named(type) is { } module && !ModuleTypes.Contains(type, StringComparer.Ordinal)
            ? $"{module.View.Titles}, which need a module"
        : type == JsonType.TypeName && !HasDocuments ? "JSON documents, which need a module"
        : null;

    /// <summary>The same for a value that the source has dumped.</summary>
    public string? ObstacleTo(ReadOnlySpan<byte> payload)
    {
        if (ModuleDump.IsOwn(payload))
            return OwnLayout;
        if (ModuleValues.TypeOf(payload) is not { } type)
            return null;
        var input = new ByteCursor(payload[1..]);
        if (type.OldestReaderOf(RdbText.ReadLength(ref input)) is not var (module, version)
            || !Modules.Any(installed => installed.Name == module && installed.Version < version))
            return null;
        return $"{type.View.Titles} that need version {version / 10_000}.{version / 100 % 100} of the module {module}";
    }

    /// <summary>Where the target knows them, the entries that XNACK has released get no nameless consumer.</summary>
    public ReadOnlyMemory<byte> Adapt(ReadOnlyMemory<byte> payload) =>
        HasReleasedEntries && payload.Span[0] == StreamDumpReader.WithCounters
            ? ReleasedEntries.Convert(payload.Span).ToArray()
            : payload;
}
