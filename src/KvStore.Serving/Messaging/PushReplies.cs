using KvStore.Protocol.Resp;
using KvStore.Protocol.Text;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// What subscribers read, in the format of their connection. As text it is a line, the same words in the same order:
/// <code>
/// subscribe news 1
/// message news what a client has published, as it is
/// pmessage n* news the same by way of a pattern
/// unsubscribe news 0
/// </code>
/// A value comes quoted where any other would, and one that has another behind it also where it holds a blank.
/// </summary>
internal static class PushReplies
{
    /// <summary>The answer to a subscription, or to the end of one, and how many the connection has now.</summary>
    public static void Confirm(ReplyWriter reply, ReadOnlySpan<byte> what, ReadOnlySpan<byte> name, int count)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Simple([.. what, .. Word(name), .. Number(count)]);
            return;
        }
        reply.Push(3);
        reply.Bulk(what);
        reply.Bulk(name);
        reply.Integer(count);
    }

    /// <summary>The answer to the end of all subscriptions where there were none.</summary>
    public static void ConfirmNone(ReplyWriter reply, ReadOnlySpan<byte> what, int count)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Simple([.. what, .. " (nil)"u8, .. Number(count)]);
            return;
        }
        reply.Push(3);
        reply.Bulk(what);
        reply.Null();
        reply.Integer(count);
    }

    /// <summary>A message to those who have subscribed to its channel.</summary>
    public static void Message(
        ReplyWriter reply, SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        var what = kind == SubscriptionKind.ShardChannel ? "smessage"u8 : "message"u8;
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Simple([.. what, .. Word(channel), .. Rest(message)]);
            return;
        }
        reply.Push(3);
        reply.Bulk(what);
        reply.Bulk(channel);
        reply.Bulk(message);
    }

    /// <summary>A message to those who have subscribed to a pattern.</summary>
    public static void PatternMessage(
        ReplyWriter reply, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Simple([.. "pmessage"u8, .. Word(pattern), .. Word(channel), .. Rest(message)]);
            return;
        }
        reply.Push(4);
        reply.Bulk("pmessage"u8);
        reply.Bulk(pattern);
        reply.Bulk(channel);
        reply.Bulk(message);
    }

    /// <summary>A position of <see cref="Bookmarks"/>.</summary>
    public static void Position(ReplyWriter reply, ReadOnlySpan<byte> what, ReadOnlySpan<byte> position)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Simple([.. what, .. Rest(position)]);
            return;
        }
        reply.Push(2);
        reply.Bulk(what);
        reply.Bulk(position);
    }

    private static byte[] Number(int count) => [(byte)' ', .. System.Text.Encoding.ASCII.GetBytes($"{count}")];

    private static byte[] Word(ReadOnlySpan<byte> value) =>
        Value(value, TextQuoting.IsNeeded(value) || value.Contains((byte)' '));

    private static byte[] Rest(ReadOnlySpan<byte> value) => Value(value, TextQuoting.IsNeeded(value));

    private static byte[] Value(ReadOnlySpan<byte> value, bool isQuoted)
    {
        if (!isQuoted)
            return [(byte)' ', .. value];
        var quoted = new byte[1 + TextQuoting.MaxLength(value.Length)];
        quoted[0] = (byte)' ';
        return quoted[..(1 + TextQuoting.Write(quoted.AsSpan(1), value))];
    }
}
