using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.PubSub;

/// <summary>
/// SUBSCRIBE, UNSUBSCRIBE and their kin: an answer for each name, with how many the connection has then.
/// </summary>
internal static class SubscriptionCommands
{
    public static void Subscribe(ref CommandContext context) =>
        Subscribe(ref context, SubscriptionKind.Channel, "subscribe"u8);

    public static void SubscribePattern(ref CommandContext context) =>
        Subscribe(ref context, SubscriptionKind.Pattern, "psubscribe"u8);

    public static void SubscribeSharded(ref CommandContext context) =>
        Subscribe(ref context, SubscriptionKind.ShardChannel, "ssubscribe"u8);

    public static void Unsubscribe(ref CommandContext context) =>
        Unsubscribe(ref context, SubscriptionKind.Channel, "unsubscribe"u8);

    public static void UnsubscribePattern(ref CommandContext context) =>
        Unsubscribe(ref context, SubscriptionKind.Pattern, "punsubscribe"u8);

    public static void UnsubscribeSharded(ref CommandContext context) =>
        Unsubscribe(ref context, SubscriptionKind.ShardChannel, "sunsubscribe"u8);

    private static void Subscribe(ref CommandContext context, SubscriptionKind kind, ReadOnlySpan<byte> what)
    {
        context.Session.TakesText = context.Reply.Format == ReplyFormat.Text;
        for (var i = 1; i < context.Count; i++)
        {
            if (kind == SubscriptionKind.Pattern && !context.IsPattern(i))
                continue;
            if (context.Subscriptions.Subscribe(context.Session, kind, context[i]))
                PushReplies.Confirm(context.Reply, what, context[i], CountOf(context.Session, kind));
            else
                context.Reply.Error($"ERR subscription names are limited to {Subscriptions.MaxNameBytes} bytes");
        }
        KeepFromSilence(ref context);
    }

    private static void Unsubscribe(ref CommandContext context, SubscriptionKind kind, ReadOnlySpan<byte> what)
    {
        for (var i = 1; i < context.Count; i++)
            Unsubscribe(ref context, kind, what, context[i]);
        if (context.Count == 1)
            UnsubscribeAll(ref context, kind, what);
        KeepFromSilence(ref context);
    }

    private static void UnsubscribeAll(ref CommandContext context, SubscriptionKind kind, ReadOnlySpan<byte> what)
    {
        var names = context.Subscriptions.NamesOf(context.Session, kind).ToArray();
        foreach (var name in names)
            Unsubscribe(ref context, kind, what, name);
        if (names.Length == 0)
            PushReplies.ConfirmNone(context.Reply, what, CountOf(context.Session, kind));
    }

    private static void Unsubscribe(
        ref CommandContext context, SubscriptionKind kind, ReadOnlySpan<byte> what, ReadOnlySpan<byte> name)
    {
        context.Subscriptions.Unsubscribe(context.Session, kind, name);
        PushReplies.Confirm(context.Reply, what, name, CountOf(context.Session, kind));
    }

    // To Redis the answers are messages, which CLIENT REPLY does not keep back: what is taken back begins behind them.
    private static void KeepFromSilence(ref CommandContext context)
    {
        if (context.Session.Replies != ReplyMode.Sent && !context.IsNested)
            context.Reply.Begin(context.Reply.Format);
    }

    // Redis counts channels and patterns together.
    private static int CountOf(ClientSession session, SubscriptionKind kind) => kind == SubscriptionKind.ShardChannel
        ? session.Subscriptions.ShardChannels
        : session.Subscriptions.Channels + session.Subscriptions.Patterns;
}
