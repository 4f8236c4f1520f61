using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Sentinel;

/// <summary>The commands that clients send to Redis Sentinel.</summary>
internal static class SentinelTable
{
    private static readonly CommandGroup Group = CommandGroup.Cluster;
    private const string Since = "0.2.0";

    // Also while loading, because Predis does not ask another sentinel after LOADING.
    private const CommandFlags Flags = NoScript | Always | Extension;
    private const CommandFlags OfOperator = NoScript | Admin | Extension;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "sentinel", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Traits = CommandTraits.Status,
            Summary = "A container for the commands by which Sentinel clients find a node",
            Since = Since,
            Subcommands =
            [
                Named("get-master-addr-by-name", SentinelCommands.MasterAddress, "Return the leader's host and port"),
                Named("master", SentinelCommands.Master, "Describe the leader"),
                new(Group, "sentinel|masters", 2, Flags, NoKey, OnItsPort(SentinelCommands.Masters))
                {
                    Summary = "Describe the leader, as the only master",
                    Since = Since,
                },
                Named("replicas", SentinelCommands.Replicas, "Describe the other nodes of the group"),
                Named("slaves", SentinelCommands.Replicas, "The same as SENTINEL REPLICAS"),
                Named("sentinels", SentinelCommands.Sentinels, "Describe the nodes of the group except this one"),
                new(Group, "sentinel|ckquorum", 3, Flags, NoKey, OnItsPort(SentinelCommands.CheckQuorum))
                {
                    Syntax = "master-name",
                    Summary = "Check that this node hears a majority of the voters",
                    Since = "0.4.0",
                },
                new(Group, "sentinel|failover", 3, OfOperator, NoKey, OnItsPort(SentinelCommands.FailOver))
                {
                    Traits = CommandTraits.Audited,
                    Syntax = "master-name",
                    Summary = "Ask the leader to hand over to another node",
                    Since = "0.8.0",
                },
                new(Group, "sentinel|myid", 2, Flags, NoKey, OnItsPort(SentinelCommands.MyId))
                {
                    Summary = "Return the id by which the other sentinels list this one",
                    Since = "0.4.0",
                },
                ContainerCommands.HelpOf(Group, "sentinel", Since, Always | Extension),
            ],
        },
    ];

    // StackExchange.Redis takes any server that answers SENTINEL MASTERS for a sentinel, until INFO says otherwise.
    private static CommandMethod OnItsPort(CommandMethod method) => (ref context) =>
    {
        if (context.Session.SentinelOffset > 0)
            method(ref context);
        else
            context.Reply.Error("ERR SENTINEL is answered only on the port that kv.gateway.sentinel-offset opens"u8);
    };

    private static CommandSpec Named(string name, CommandMethod method, string summary) =>
        new(Group, "sentinel|" + name, 3, Flags, NoKey, OnItsPort(method))
        {
            Syntax = "master-name",
            Summary = summary,
            Since = Since,
        };
}
