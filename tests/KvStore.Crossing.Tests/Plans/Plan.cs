using KvStore.Crossing.Tests.Operations;

namespace KvStore.Crossing.Tests.Plans;

/// <summary>The node with the plan's memory and disk, among nodes that have more of one or both.</summary>
internal sealed record SmallNode(int Node, bool InMemory, bool OnDisk);

/// <summary>Everything that a seed has drawn. Each operation has its own seed, so any can be left out.</summary>
internal sealed record Plan
{
    /// <summary>Two pairs of databases. Redis judges one pair, and a node without limits the other.</summary>
    public static IReadOnlyList<int> Databases { get; } = [0, 1, 4, 5];

    public required int Seed { get; init; }

    public required Scale Scale { get; init; }

    public required int Groups { get; init; }

    public required int GroupSize { get; init; }

    /// <summary>The size of the smallest disk.</summary>
    public required long DiskBytes { get; init; }

    /// <summary>Null if all nodes are equal.</summary>
    public SmallNode? Small { get; init; }

    /// <summary>The program of the Redis that judges it.</summary>
    public required string Redis { get; init; }

    /// <summary>The first of Redis's two databases.</summary>
    public required int RedisDatabase { get; init; }

    /// <summary>True if clients log in as a user with key patterns and without administrative commands.</summary>
    public required bool IsConfined { get; init; }

    public required SettingMix Settings { get; init; }

    public IReadOnlyList<Operation> Operations { get; init; } = [];

    public int Nodes => Groups * GroupSize;

    /// <summary>The first of the databases for the types that Redis has only with modules.</summary>
    public int ModuleDatabase => Databases[2] - RedisDatabase;

    public bool HasSmallDisk => DiskBytes < 4 * Scale.LargeBytes;

    /// <summary>The names of the features that meet in it.</summary>
    public IEnumerable<string> Features => Settings.Values.Keys
        .Concat(Operations.SelectMany(static operation => operation.Features))
        .Append(GroupSize == 1 ? "one node" : "three nodes")
        .Concat(Groups > 1 ? ["two groups"] : [])
        .Concat(HasSmallDisk ? ["small disk"] : [])
        .Concat(Small is null ? [] : ["unequal nodes"])
        .Concat(IsConfined ? ["confined user"] : [])
        .Distinct(StringComparer.Ordinal);

    public long MemoryOf(int node) =>
        Small is { InMemory: true } && node != Small.Node ? Scale.LargerMemoryBytes : Scale.MemoryBytes;

    public long DiskOf(int node) => Small is { OnDisk: true } && node != Small.Node ? Scale.LargerDiskBytes : DiskBytes;

    public override string ToString() => string.Join('\n', [
        $"seed {Seed}, {(Scale.IsReal ? "real processes" : "simulated")}, judged by {Redis}",
        $"{Groups} x {GroupSize} nodes with {Sizes(MemoryOf)} MiB of memory and {Sizes(DiskOf)} MiB of disk"
            + (IsConfined ? ", and a confined user" : ""),
        $"start with {Settings}",
        .. Operations.Select(static (operation, at) => $"{at + 1,3}. {operation}")]);

    private string Sizes(Func<int, long> bytesOf) =>
        string.Join('|', Enumerable.Range(0, Small is null ? 1 : Nodes).Select(node => bytesOf(node) >> 20));
}
