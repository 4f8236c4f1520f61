using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Replication;

/// <summary>
/// A node's group is one of its Akka.Cluster roles, so every member knows it as soon as the node has joined. A member
/// without such a role is in the default group.
/// </summary>
public static class GroupRoles
{
    /// <summary>The setting that lists a node's roles.</summary>
    public const string Setting = "akka.cluster.roles";

    private const string Prefix = "kv-group-";

    /// <summary>The role of a group's nodes.</summary>
    public static string Of(string group) => Prefix + group;

    /// <summary>The group of a member with these roles.</summary>
    public static string GroupOf(IEnumerable<string> roles) =>
        GroupsOf(roles).Min(StringComparer.Ordinal) ?? SlotMap.DefaultGroup;

    /// <summary>The groups that these roles name.</summary>
    internal static IEnumerable<string> GroupsOf(IEnumerable<string> roles) =>
        roles.Where(static role => role.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(static role => role[Prefix.Length..]);
}
