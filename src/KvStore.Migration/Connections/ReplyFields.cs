using System.Text;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>
/// The fields of a map that a node answered. RESP2 gives a map as an array of keys and values in turn, so both read
/// alike.
/// </summary>
internal static class ReplyFields
{
    /// <summary>The value under <paramref name="name"/>.</summary>
    /// <exception cref="NoConnectionException">There is none: something else answered.</exception>
    public static Reply Field(this Reply map, string name) =>
        map.Find(name) ?? throw new NoConnectionException(
            $"the node's answer has no field '{name}': is it a KvStore node of this version?");

    /// <summary>The text under <paramref name="name"/>.</summary>
    public static string Text(this Reply map, string name) => map.Field(name).ToString();

    /// <summary>The number, or boolean as 0 or 1, under <paramref name="name"/>.</summary>
    public static long Number(this Reply map, string name) => map.Field(name).Integer;

    /// <summary>The items of an array of <paramref name="count"/>.</summary>
    /// <exception cref="NoConnectionException">It is none: something else answered.</exception>
    public static IReadOnlyList<Reply> Array(this Reply reply, int count) => reply.Items.Count == count
        ? reply.Items
        : throw new NoConnectionException(
            $"the node's answer has {reply.Items.Count} parts and not {count}: is it a KvStore node of this version?");

    /// <summary>Sends a command that is text.</summary>
    public static Task<Reply> SendAsync(this NodeConnection connection, params string[] words) =>
        connection.SendAsync([.. words.Select(Encoding.UTF8.GetBytes)]);

    /// <summary>Sends a command that is text, and throws what the node refuses.</summary>
    /// <exception cref="RefusedException">The node answered with an error.</exception>
    public static async Task<Reply> AskAsync(this NodeConnection connection, params string[] words)
    {
        var reply = await connection.SendAsync(words);
        return reply.IsError ? throw new RefusedException(reply) : reply;
    }
}
