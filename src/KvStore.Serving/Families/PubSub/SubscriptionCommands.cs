using System.Text;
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

    /// <summary>KVLISTEN. The head of Bookmarks.cs has the mechanism.</summary>
    public static void Listen(ref CommandContext context)
    {
        var (subscriptions, session) = (context.Subscriptions, context.Session);
        if (context.Count == 1)
        {
            PushReplies.Position(context.Reply, "kvlisten"u8, subscriptions.BeginPositions(session));
        }
        else if (context.Count > 2)
        {
            context.Refuse(Errors.Syntax);
        }
        else if (Ascii.EqualsIgnoreCase(context[1], "OFF"u8))
        {
            subscriptions.EndPositions(session);
            context.Reply.Ok();
        }
        else if (!MayGetEvents(subscriptions, session) && subscriptions.TryResume(session, context[1]))
        {
            PushReplies.Position(context.Reply, "kvlisten"u8, []);
        }
        else
        {
            context.Refuse("ERR this node may lack messages after that position");
        }
    }

    // Each node makes its own keyspace events and invalidations, so they have no position.
    private static bool MayGetEvents(ISubscriptions subscriptions, ClientSession session)
    {
        return subscriptions.NamesOf(session, SubscriptionKind.Channel).Any(static name => IsOfEvents(name))
            || subscriptions.NamesOf(session, SubscriptionKind.Pattern).Any(MayMatchEvents);

        static bool IsOfEvents(ReadOnlySpan<byte> name) => name.StartsWith("__key"u8) || name.StartsWith("__redis"u8);

        static bool MayMatchEvents(byte[] pattern) =>
            IsOfEvents(pattern) || (pattern.IndexOfAny("*?[\\"u8) is >= 0 and var at
                && ("__key"u8.StartsWith(pattern.AsSpan(0, at)) || "__redis"u8.StartsWith(pattern.AsSpan(0, at))));
    }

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
