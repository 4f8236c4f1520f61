using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.PubSub;

/// <summary>The commands on channels and their messages.</summary>
internal static class PubSubTable
{
    private static readonly CommandGroup Group = CommandGroup.PubSub;
    private const CommandFlags Publishes = CommandFlags.PubSub | Always | Fast;
    private const CommandFlags Subscribes = CommandFlags.PubSub | NoScript | Always | Subscribed;
    private const CommandFlags Listens = NoScript | NoMulti | NoAuth | Always | AllowBusy | Subscribed | Extension;
    private const CommandFlags Asks = CommandFlags.PubSub | Always;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "publish", 3, Publishes, NoKey, MessageCommands.Publish)
        {
            Traits = CommandTraits.Publishes,
            Difference = "Delivers to all nodes, after earlier writes; counts the receivers on reachable nodes.",
            Syntax = "channel message",
            Summary = "Post a message to a channel, on all nodes",
            Since = "2.0.0",
            Complexity = "O(N+M) where N is the number of subscribers and M the number of patterns",
        },
        new(Group, "spublish", 3, Publishes, OneKey, MessageCommands.PublishSharded)
        {
            Traits = CommandTraits.Publishes,
            KeyUses = [KeyUse.NotKey],
            Syntax = "shardchannel message",
            Summary = "Post a message to a shard channel, on all nodes",
            Since = "7.0.0",
            Complexity = "O(N) where N is the number of subscribers",
        },
        Subscription(
            "subscribe",
            -2,
            NoKey,
            SubscriptionCommands.Subscribe,
            "channel [channel ...]",
            "Listen for messages on channels")
            .With(CommandTraits.Subscribes),
        Subscription(
            "unsubscribe",
            -1,
            NoKey,
            SubscriptionCommands.Unsubscribe,
            "[channel [channel ...]]",
            "Stop listening on channels"),
        Subscription(
            "psubscribe",
            -2,
            NoKey,
            SubscriptionCommands.SubscribePattern,
            "pattern [pattern ...]",
            "Listen for messages on the channels that match a pattern")
            .With(CommandTraits.Subscribes | CommandTraits.SubscribesToPatterns),
        Subscription(
            "punsubscribe",
            -1,
            NoKey,
            SubscriptionCommands.UnsubscribePattern,
            "[pattern [pattern ...]]",
            "Stop listening on the channels that match a pattern"),
        Subscription(
            "ssubscribe",
            -2,
            AllKeys,
            SubscriptionCommands.SubscribeSharded,
            "shardchannel [shardchannel ...]",
            "Listen for messages on shard channels")
            .With(CommandTraits.Subscribes, keys: [KeyUse.NotKey]),
        Subscription(
            "sunsubscribe",
            -1,
            AllKeys,
            SubscriptionCommands.UnsubscribeSharded,
            "[shardchannel [shardchannel ...]]",
            "Stop listening on shard channels")
            .With(keys: [KeyUse.NotKey]),
        new(Group, "kvlisten", -1, Listens, NoKey, SubscriptionCommands.Listen)
        {
            Traits = CommandTraits.NeedsNoPermission,
            Syntax = "[position | OFF]",
            Summary = "Have a subscriber told its position, or resume from one",
        },
        new(Group, "pubsub", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for Pub/Sub introspection commands",
            Since = "2.8.0",
            Subcommands = PubSubSubcommands(),
        },
    ];

    private static CommandSpec Subscription(
        string name, int arity, KeyPositions keys, CommandMethod method, string syntax, string summary) =>
        new(Group, name, arity, Subscribes, keys, method)
        {
            Syntax = syntax,
            Summary = summary,
            Since = keys == NoKey ? "2.0.0" : "7.0.0",
            Complexity = "O(N) where N is the number of names",
        };

    private static CommandSpec[] PubSubSubcommands() =>
    [
        new(Group, "pubsub|channels", -2, Asks, NoKey, MessageCommands.Channels)
        {
            Syntax = "[pattern]",
            Summary = "List the channels that have subscribers, on all nodes",
            Since = "2.8.0",
            Complexity = "O(N) where N is the number of channels",
        },
        new(Group, "pubsub|numpat", 2, Asks, NoKey, MessageCommands.CountPatterns)
        {
            Summary = "Count the patterns that have subscribers, on all nodes",
            Since = "2.8.0",
        },
        new(Group, "pubsub|numsub", -2, Asks, NoKey, MessageCommands.CountSubscribers)
        {
            Syntax = "[channel [channel ...]]",
            Summary = "Count the subscribers of channels, on all nodes",
            Since = "2.8.0",
            Complexity = "O(N) where N is the number of channels asked for",
        },
        new(Group, "pubsub|shardchannels", -2, Asks, NoKey, MessageCommands.ShardChannels)
        {
            Syntax = "[pattern]",
            Summary = "List the shard channels that have subscribers, on all nodes",
            Since = "7.0.0",
            Complexity = "O(N) where N is the number of shard channels",
        },
        new(Group, "pubsub|shardnumsub", -2, Asks, NoKey, MessageCommands.CountShardSubscribers)
        {
            Syntax = "[shardchannel [shardchannel ...]]",
            Summary = "Count the subscribers of shard channels, on all nodes",
            Since = "7.0.0",
            Complexity = "O(N) where N is the number of shard channels asked for",
        },
        ContainerCommands.HelpOf(Group, "pubsub", "6.2.0")
            .With(categories: []),
    ];
}
