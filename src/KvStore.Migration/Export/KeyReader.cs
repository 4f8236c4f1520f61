using System.Text;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Export;

/// <summary>Sends the commands that read a key which other clients may delete or replace meanwhile.</summary>
internal sealed class KeyReader(NodeConnection connection)
{
    /// <summary>Members in a reply: enough to hide the round trip.</summary>
    public const int PageMembers = 512;

    /// <summary>True once the user was refused the deadlines of a hash's fields.</summary>
    public bool WasRefusedDeadlines { get; private set; }

    public static byte[] Ascii(string text) => Encoding.ASCII.GetBytes(text);

    /// <summary>Sends a command with the key between two lists of words. Null if the key is gone.</summary>
    /// <exception cref="RefusedException">The node answered with another error.</exception>
    public async Task<Reply?> AskAsync(string command, byte[] key, params string[] words) =>
        Check(await connection.SendAsync([.. command.Split(' ').Select(Ascii), key, .. words.Select(Ascii)]));

    /// <summary>Reads a page, with fewer members if the reply is too long. Null if the key is gone.</summary>
    /// <returns>The reply, and the number of members that it was asked for.</returns>
    public async Task<(Reply? Page, int Count)> PageAsync(string command, byte[] key, Func<int, string[]> wordsFor)
    {
        for (var count = PageMembers; ; count /= 8)
        {
            try
            {
                return (await AskAsync(command, key, wordsFor(count)), count);
            }
            catch (RefusedException error)
                when (count > 1 && error.Message.Contains("reply exceeds", StringComparison.Ordinal))
            {
                // It exceeds kv.limits.reply, or the node's free memory.
            }
        }
    }

    /// <summary>HPEXPIRETIME of fields. Null if the key is gone, or if the node or user lacks the command.</summary>
    public async Task<IReadOnlyList<Reply>?> DeadlinesAsync(byte[] key, byte[][] fields)
    {
        var reply = await connection.SendAsync(
            [Ascii("HPEXPIRETIME"), key, Ascii("FIELDS"), Ascii($"{fields.Length}"), .. fields]);
        var isRefused = reply.IsError && reply.Bytes.Span.StartsWith("NOPERM"u8);
        WasRefusedDeadlines |= isRefused;
        var isLacking = isRefused || (reply.IsError && reply.Bytes.Span.StartsWith("ERR unknown command"u8));
        return isLacking ? null : Check(reply)?.Array(fields.Length);
    }

    /// <summary>Runs commands in a transaction, so that they see the same time. Null if the key is gone.</summary>
    public async Task<IReadOnlyList<Reply>?> AskTogetherAsync(params byte[][][] commands)
    {
        // A read-only user may lack MULTI. The commands are then at most a moment apart.
        var isTransaction = !(await connection.SendAsync("MULTI")).IsError;
        IReadOnlyList<Reply> replies = await Task.WhenAll(commands.Select(connection.SendAsync));
        if (isTransaction)
        {
            foreach (var queued in replies)
                Check(queued);
            replies = (await connection.AskAsync("EXEC")).Array(commands.Length);
        }
        return replies.All(static reply => Check(reply) is not null) ? replies : null;
    }

    private static Reply? Check(Reply reply)
    {
        if (!reply.IsError)
            return reply.Kind == ReplyKind.Null ? null : reply;
        var error = reply.Bytes.Span;
        return error.StartsWith("WRONGTYPE"u8) || error.StartsWith("NOGROUP"u8) || error.StartsWith("ERR no such key"u8)
            ? null
            : throw new RefusedException(reply);
    }
}
