using KvStore.Commands.Execution;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Resuming;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Connection;

/// <summary>The commands about the connection that sends them, and about all of them.</summary>
internal static class ConnectionTable
{
    private static readonly CommandGroup Group = CommandGroup.Connection;
    private const CommandFlags Handshake = NoScript | Always | Fast | NoAuth | AllowBusy;
    private const CommandFlags Resuming = NoScript | NoMulti | Fast | Extension;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "ping", -1, Fast | Subscribed | ConstantTime, NoKey, ConnectionCommands.Ping)
        {
            Traits = CommandTraits.Status | CommandTraits.Inert,
            Syntax = "[message]",
            Summary = "Ping the server",
        },
        new(Group, "echo", 2, Always | Fast | ConstantTime, NoKey, ConnectionCommands.Echo)
        {
            Traits = CommandTraits.Inert,
            Syntax = "message",
            Summary = "Echo the given string",
        },
        new(Group, "quit", -1, Handshake | Subscribed | ConstantTime, NoKey, ConnectionCommands.Quit)
        {
            Summary = "Close the connection",
            Role = TransactionRole.Immediate,
        },
        new(Group, "reset", 1, Handshake | Subscribed | ConstantTime, NoKey, ConnectionCommands.Reset)
        {
            Summary = "Reset the connection",
            Role = TransactionRole.Immediate,
            Since = "6.2.0",
        },
        new(Group, "select", 2, Always | Fast | ConstantTime, NoKey, KeyspaceCommands.Select)
        {
            Traits = CommandTraits.Selects,
            Databases = DatabaseUse.FirstArgument,
            Syntax = "index",
            Summary = "Change the selected database for the current connection",
        },
        new(Group, "auth", -2, Handshake | ConstantTime, NoKey, ConnectionCommands.Auth)
        {
            Traits = CommandTraits.Status,
            IsSecret = static (ref readonly _, index) => index > 0,
            Syntax = "[username] password",
            Summary = "Authenticate to the server",
            Difference = "A wrong password is answered after 0.3 s; in a transaction it closes the connection.",
        },
        new(Group, "hello", -1, Handshake | ConstantTime, NoKey, HelloCommand.Hello)
        {
            Traits = CommandTraits.ChangesProtocol | CommandTraits.Status,
            IsSecret = Secrets.FollowsAuth,
            Syntax = "[protover [AUTH username password] [SETNAME clientname]]",
            Summary = "Handshake: choose RESP2 or RESP3",
            Since = "6.0.0",
        },
        new(
            Group,
            "consistency",
            -1,
            NoScript | Always | Fast | NoMulti | Extension | ConstantTime,
            NoKey,
            ConsistencyCommand.Consistency)
        {
            Syntax = "[level] [READ level] [WRITE level] [CONDITIONAL level]",
            Summary = "Get or set the connection's consistency level: default, one, leader, quorum, all, linearizable",
        },
        new(Group, "session", -1, NoScript | NoMulti | Extension, NoKey, SessionCommand.Session)
        {
            Reach = Reach.Session,
            Syntax = "[token [milliseconds]]",
            Summary = "Return a causal session token, or wait until this node has caught up with one",
        },
        new(Group, "kvresume", -2, Resuming | Write | Routed, NoKey, Resumption.Resume)
        {
            Reach = Reach.Session,
            Traits = CommandTraits.Resumes | CommandTraits.NeedsNoPermission | CommandTraits.SkipsSelectedDatabase
                | CommandTraits.EndsPause,
            IsSecret = static (ref readonly _, index) => index == 1,
            Syntax = "id [first count [milliseconds]]",
            Summary = "Begin a session whose commands run once, or resume it with its unanswered commands",
        },
        new(Group, "kvack", 2, Resuming | Always, NoKey, Resumption.Acknowledge)
        {
            Traits = CommandTraits.Acknowledges | CommandTraits.NeedsNoPermission,
            Syntax = "number",
            Summary = "Confirm the replies to a session's commands before this one",
        },
        new(Group, "kvmarks", 2, Resuming | Always | AllowBusy, NoKey, Resumption.Mark)
        {
            Traits = CommandTraits.NeedsNoPermission,
            Syntax = "marks",
            Summary = "Have the next WATCH go on from its reply on an earlier connection",
        },
        new(Group, "client", -2, None, NoKey, ContainerCommands.Container)
        {
            Traits = CommandTraits.Status | CommandTraits.KeepsCaching,
            Summary = "A container for client connection commands",
            Since = "2.4.0",
            Complexity = "Depends on subcommand.",
            Subcommands = ClientTable.Subcommands,
        },
    ];
}
