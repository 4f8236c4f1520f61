using System.Reflection;

namespace KvStore.Architecture.Tests;

/// <summary>Core/Replication has one folder for each idea, and an idea builds only on earlier ones.</summary>
public sealed class ReplicaLayoutTests
{
    private const string Values = "values";

    /// <summary>A status names values of nearly every idea, so all of them come before any state or rule.</summary>
    private static readonly string[] ValueFolders = ["Messages", "LogItems", "Settings"];

    private static readonly (string Folder, string Entrance)[] Ideas =
    [
        ("Time", "NodeClock"),
        ("Context", "ReplicaContext"),
        ("Health", "HealthTracker"),
        ("Membership", "Peers"),
        ("Metadata", "Definitions"),
        ("Expiry", "KeyExpiry"),
        ("Entries", "Contents"),
        ("MutationStreams", "MutationStream"),
        ("Writes", "ReplicaData"),
        ("Tiering", "ColdTier"),
        ("AntiEntropy", "Repairs"),
        ("Leader", "Leadership"),
        ("Consensus", "Quorum"),
        ("Tombstones", "TombstoneCollector"),
        ("Statuses", "StatusBoard"),
        ("Sharding", "Groups"),
        ("Upgrading", "Upgrades"),
        ("Returning", "Returns"),
        ("Lifecycle", "ReplicaLife"),
        ("Forgetting", "AbsentReplicas"),
        ("Removing", "Removals"),
        ("Watching", "Watches"),
        ("Backups", "Copies"),
        ("Persisting", "Persistence"),
        ("Operations", "Administration"),
    ];

    /// <summary>These only tell listeners of a change: the replica's other ideas do not depend on them.</summary>
    private static readonly string[] Notifications = ["Definitions.Changed", "Groups.MapChanged", "MapStore.Changed"];

    private static Project Core => Project.Named("KvStore.Core");

    private static string Root => Path.Combine(Core.Folder, "Replication");

    [Fact]
    public void Every_folder_is_an_idea_or_has_only_values() =>
        Repository.SourceFiles(Root).Select(static file => Path.GetRelativePath(Root, file))
            .Select(static file => file.Split(Path.DirectorySeparatorChar)).Where(static path => path.Length > 1)
            .Select(static path => path[0]).Except(ValueFolders)
            .ShouldBe(Ideas.Select(static idea => idea.Folder), ignoreOrder: true);

    [Fact]
    public void An_idea_uses_only_values_and_earlier_ideas()
    {
        List<string> order = [Values, .. Ideas.Select(static idea => idea.Folder), "Replica"];

        FolderUses.In(Core, NameOf).Where(use => order.IndexOf(use.From) < order.IndexOf(use.To))
            .Select(static use => $"\n{use.From} -> {use.To} in {use.Type}").ShouldBeEmpty();
    }

    [Fact]
    public void No_idea_has_a_delegate_that_a_later_one_could_set()
    {
        const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance
            | BindingFlags.Static | BindingFlags.DeclaredOnly;

        // Closures have "<" in their names, and the field of a property is named "<Property>k__BackingField".
        var settable =
            from type in Assembly.LoadFrom(Path.Combine(Core.Output, "KvStore.Core.dll")).GetTypes()
            where type.FullName!.StartsWith("KvStore.Core.Replication.", StringComparison.Ordinal)
                && !type.FullName.Contains('<', StringComparison.Ordinal)
            from member in type.GetFields(All)
            where !member.IsInitOnly && member.FieldType.IsAssignableTo(typeof(Delegate)) && !IsParameter(member)
            select $"{type.Name}.{member.Name.TrimStart('<').Split('>')[0]}";

        settable.ShouldBe(Notifications, ignoreOrder: true);

        static bool IsParameter(FieldInfo member) => member.Name.EndsWith(">P", StringComparison.Ordinal);
    }

    [Fact]
    public void The_entrance_of_each_idea_states_its_invariants() =>
        Ideas.Select(static idea => Path.Combine(Root, idea.Folder, idea.Entrance + ".cs"))
            .Where(static file => !File.ReadAllText(file).Contains("Invariants:", StringComparison.Ordinal))
            .ShouldBeEmpty();

    private static string? NameOf(string[] path) => path switch
    {
        ["Replication"] => "Replica",
        ["Replication", var idea, ..] => path.Any(ValueFolders.Contains) ? Values : idea,
        _ => null,
    };
}
