using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.PubSub;

/// <summary>
/// PUBLISH and SPUBLISH, and PUBSUB, which says who in the cluster would receive a message. Cluster clients add up the
/// answers of all nodes, so they are told only of this node's subscribers.
/// </summary>
internal static class MessageCommands
{
    public static void Publish(ref CommandContext context) => Publish(ref context, isSharded: false);

    public static void PublishSharded(ref CommandContext context) => Publish(ref context, isSharded: true);

    public static void Channels(ref CommandContext context) => Names(ref context, SubscriptionKind.Channel);

    public static void ShardChannels(ref CommandContext context) => Names(ref context, SubscriptionKind.ShardChannel);

    public static void CountSubscribers(ref CommandContext context) => Counts(ref context, SubscriptionKind.Channel);

    public static void CountShardSubscribers(ref CommandContext context) =>
        Counts(ref context, SubscriptionKind.ShardChannel);

    public static void CountPatterns(ref CommandContext context) =>
        context.Reply.Integer(NamesFor(in context, SubscriptionKind.Pattern).Count());

    private static void Publish(ref CommandContext context, bool isSharded)
    {
        if (context[1].Length > context.Limits.MaxKeyBytes)
            context.ExceedLimit(RequestError.KeyTooLong(context[1].Length, context.Limits).Message);
        else if (context.Running.HoldsMessages)
            PublishAtCommit(in context, isSharded);
        else
            context.Reply.Integer(context.Subscriptions.Publish(isSharded, context[1], context[2]));
    }

    private static void PublishAtCommit(ref readonly CommandContext context, bool isSharded)
    {
        var (subscriptions, channel, message) = (context.Subscriptions, context[1].ToArray(), context[2].ToArray());
        context.Reply.Integer(subscriptions.CountReceivers(isSharded, channel));
        context.Running.HoldMessage(
            () => subscriptions.Publish(isSharded, channel, message), channel.Length + message.Length);
    }

    private static void Names(ref CommandContext context, SubscriptionKind kind)
    {
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        if (context.Count == 3 && !context.IsPattern(2))
            return;
        var names = new List<byte[]>();
        foreach (var name in NamesFor(in context, kind))
        {
            if (context.Count == 2 || GlobPattern.IsMatch(context[2], name))
                names.Add(name);
        }
        context.Reply.Array(names.Count);
        foreach (var name in names)
            context.Reply.Bulk(name);
    }

    private static void Counts(ref CommandContext context, SubscriptionKind kind)
    {
        context.Reply.Array(2 * (context.Count - 2));
        for (var i = 2; i < context.Count; i++)
        {
            context.Reply.Bulk(context[i]);
            context.Reply.Integer(context.IsClusterClient
                ? context.Subscriptions.CountLocalSubscribers(kind, context[i])
                : context.Subscriptions.CountSubscribers(kind, context[i]));
        }
    }

    private static IEnumerable<byte[]> NamesFor(ref readonly CommandContext context, SubscriptionKind kind) =>
        context.IsClusterClient ? context.Subscriptions.Names(kind) : context.Subscriptions.NamesInCluster(kind);
}
