using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Users;

/// <summary>The commands about users.</summary>
internal static class UserTable
{
    private static readonly CommandGroup Group = CommandGroup.Server;
    private const CommandFlags ForOperators = Admin | NoScript | Always;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "acl", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for Access List Control commands",
            Since = "6.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "Users are replicated and persisted. Valkey's rules on databases work too.",
            Subcommands = [.. OfUsers(), .. OfAccess(), ContainerCommands.HelpOf(Group, "acl", "6.0.0")],
        },
    ];

    private static CommandSpec[] OfUsers() =>
    [
        new(Group, "acl|deluser", -3, ForOperators | Defines, NoKey, AclChangeCommands.DeleteUsers)
        {
            Traits = CommandTraits.Audited,
            Syntax = "username [username ...]",
            Summary = "Remove the specified ACL users and the associated rules",
            Since = "6.0.0",
        },
        new(Group, "acl|getuser", 3, ForOperators, NoKey, AclCommands.GetUser)
        {
            Syntax = "username",
            Summary = "Get the rules for a specific ACL user",
            Since = "6.0.0",
        },
        new(Group, "acl|list", 2, ForOperators, NoKey, AclCommands.List)
        {
            Summary = "List the current ACL rules in ACL config file format",
            Since = "6.0.0",
        },
        new(Group, "acl|load", 2, ForOperators | Defines | NoMulti, NoKey, AclFileCommands.Load)
        {
            Traits = CommandTraits.Audited,
            Summary = "Reload the ACLs from the configured ACL file",
            Difference = "Applies to all nodes. Keeps configured users, and 'default' if the file omits it.",
            Since = "6.0.0",
        },
        new(Group, "acl|save", 2, ForOperators | NoMulti, NoKey, AclFileCommands.Save)
        {
            Traits = CommandTraits.NeedsStoredUsers,
            Summary = "Save the current ACL rules in the configured ACL file",
            Difference = "Omits users set in the configuration. Users persist even without an ACL file.",
            Since = "6.0.0",
        },
        new(Group, "acl|setuser", -3, ForOperators | Defines, NoKey, AclChangeCommands.SetUser)
        {
            Traits = CommandTraits.Audited,
            IsSecret = static (ref readonly _, index) => index > 1,
            Syntax = "username [rule [rule ...]]",
            Summary = "Modify or create the rules for a specific ACL user",
            Since = "6.0.0",
        },
        new(Group, "acl|users", 2, ForOperators, NoKey, AclCommands.Users)
        {
            Summary = "List the username of all the configured ACL rules",
            Since = "6.0.0",
        },
    ];

    private static CommandSpec[] OfAccess() =>
    [
        new(Group, "acl|cat", -2, NoScript | Always, NoKey, AclCommands.Categories)
        {
            Syntax = "[category]",
            Summary = "List the ACL categories or the commands inside a category",
            Since = "6.0.0",
        },
        new(Group, "acl|dryrun", -4, ForOperators, NoKey, AclChangeCommands.DryRun)
        {
            Syntax = "username command [arg [arg ...]]",
            Summary = "Returns whether the user can execute the given command without executing the command",
            Since = "7.0.0",
        },
        new(Group, "acl|genpass", -2, NoScript | Always, NoKey, AclChangeCommands.GeneratePassword)
        {
            Syntax = "[bits]",
            Summary = "Generate a pseudorandom secure password to use for ACL users",
            Since = "6.0.0",
        },
        new(Group, "acl|log", -2, ForOperators, NoKey, AclCommands.Log)
        {
            Syntax = "[count | RESET]",
            Summary = "List latest events denied because of ACLs in place",
            Since = "6.0.0",
        },
        new(Group, "acl|whoami", 2, NoScript | Always, NoKey, AclCommands.WhoAmI)
        {
            Summary = "Return the name of the user associated to the current connection",
            Since = "6.0.0",
        },
    ];
}
