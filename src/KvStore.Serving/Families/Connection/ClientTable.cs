using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Connection;

/// <summary>The subcommands of CLIENT.</summary>
internal static class ClientTable
{
    private static readonly CommandGroup Group = CommandGroup.Connection;
    private const string Each = "O(N) where N is the number of client connections";
    private const CommandFlags OnSelf = NoScript | Always;
    private const CommandFlags OnOthers = Admin | NoScript | Always;

    public static CommandSpec[] Subcommands { get; } =
    [
        .. OfOneConnection(),
        .. OfAllConnections(),
        .. Tracking(),
        ContainerCommands.HelpOf(Group, "client", "5.0.0"),
    ];

    private static CommandSpec[] OfOneConnection() =>
    [
        new(Group, "client|id", 2, OnSelf, NoKey, ClientCommands.Id)
        {
            Summary = "Return the ID of the current connection",
            Since = "5.0.0",
        },
        new(Group, "client|info", 2, OnSelf, NoKey, ClientCommands.Info)
        {
            Summary = "Return information about the current connection",
            Since = "6.2.0",
            Difference = NotMeasured,
        },
        new(Group, "client|getname", 2, OnSelf, NoKey, ClientCommands.GetName)
        {
            Summary = "Return the name of the current connection",
            Since = "2.6.9",
        },
        new(Group, "client|setname", 3, OnSelf, NoKey, ClientCommands.SetName)
        {
            Syntax = "connection-name",
            Summary = "Assign the name to the current connection",
            Since = "2.6.9",
        },
        new(Group, "client|setinfo", 4, OnSelf, NoKey, ClientCommands.SetInfo)
        {
            Syntax = "<LIB-NAME libname | LIB-VER libver>",
            Summary = "Set the client library name or version",
            Since = "7.2.0",
        },
        new(Group, "client|capa", -3, OnSelf | AllowBusy, NoKey, ClientCommands.Capabilities)
        {
            Syntax = "capability [capability ...]",
            Summary = "Declare the capabilities of the client",
            Since = "8.0.0",
        },
        new(Group, "client|reply", 3, OnSelf, NoKey, ClientCommands.Reply)
        {
            Syntax = "<ON | OFF | SKIP>",
            Summary = "Instruct the server whether to reply to commands",
            Since = "3.2.0",
        },
        new(Group, "client|no-touch", 3, OnSelf, NoKey, ClientCommands.NoTouch)
        {
            Syntax = "<ON | OFF>",
            Summary = "Keep the commands of this connection from counting as uses of their keys",
            Since = "7.2.0",
        },
        new(Group, "client|no-evict", 3, OnOthers, NoKey, ClientCommands.NoEvict)
        {
            Syntax = "<ON | OFF>",
            Summary = "Set client eviction mode for the current connection",
            Since = "7.0.0",
            Difference = "The connection is not evicted until total client input reaches twice kv.limits.input.",
        },
    ];

    private static CommandSpec[] OfAllConnections() =>
    [
        new(Group, "client|list", -2, OnOthers | Routed, NoKey, ClientCommands.List)
        {
            Traits = CommandTraits.OnAnyNode,
            Reach = Reach.AllNodes,
            Syntax = "[TYPE <NORMAL | MASTER | REPLICA | PUBSUB>] [ID client-id [client-id ...]]",
            Summary = "Return information about client connections",
            Since = "2.4.0",
            Complexity = Each,
            Difference = NotMeasured,
        },
        new(Group, "client|kill", -3, OnOthers | Routed, NoKey, ClientKillCommand.Kill)
        {
            Traits = CommandTraits.OnAnyNode | CommandTraits.Audited,
            Reach = Reach.AllNodes,
            Syntax = "<ip:port | [ID client-id] [TYPE <NORMAL | MASTER | REPLICA | PUBSUB>] [USER username] "
                + "[ADDR ip:port] [LADDR ip:port] [SKIPME <YES | NO>] [MAXAGE maxage]>",
            Summary = "Close connections",
            Since = "2.4.0",
            Complexity = Each,
        },
        new(Group, "client|pause", -3, OnOthers, NoKey, ClientCommands.Pause)
        {
            Traits = CommandTraits.Audited,
            Syntax = "milliseconds [WRITE | ALL]",
            Summary = "Stop processing commands from clients for some time",
            Since = "2.9.50",
            Difference = "Pauses only this node's clients; replication continues. CLIENT UNPAUSE is never paused.",
        },
        new(Group, "client|unpause", 2, OnOthers, NoKey, ClientCommands.Unpause)
        {
            Traits = CommandTraits.EndsPause,
            Summary = "Resume processing of clients that were paused",
            Since = "6.2.0",
            Complexity = "O(N) Where N is the number of paused clients",
        },
        new(Group, "client|unblock", -3, OnOthers | Routed, NoKey, ClientCommands.Unblock)
        {
            Reach = Reach.AllNodes,
            Syntax = "client-id [TIMEOUT | ERROR]",
            Summary = "Unblock a client blocked in a blocking command from a different connection",
            Since = "5.0.0",
        },
    ];

    private static CommandSpec[] Tracking() =>
    [
        new(Group, "client|tracking", -3, OnSelf, NoKey, ClientTrackingCommands.Tracking)
        {
            Traits = CommandTraits.ChangesTracking,
            Syntax = "<ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] [OPTOUT] "
                + "[NOLOOP]",
            Summary = "Enable or disable server assisted client side caching support",
            Since = "6.0.0",
            Difference = "A flush in slices invalidates key by key. At most 256 prefixes.",
        },
        new(Group, "client|trackinginfo", 2, OnSelf, NoKey, ClientTrackingCommands.Info)
        {
            Summary = "Return information about server assisted client side caching for the current connection",
            Since = "6.2.0",
        },
        new(Group, "client|getredir", 2, OnSelf, NoKey, ClientTrackingCommands.Redirection)
        {
            Summary = "Get tracking notifications redirection client ID if any",
            Since = "6.0.0",
        },
        new(Group, "client|caching", 3, OnSelf, NoKey, ClientTrackingCommands.Caching)
        {
            Traits = CommandTraits.ChangesTracking,
            Syntax = "<YES | NO>",
            Summary = "Instruct the server about tracking or not keys in the next request",
            Since = "6.0.0",
        },
    ];

    private static string NotMeasured => "Buffer sizes that are not measured are reported as 0.";
}
