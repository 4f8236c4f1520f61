using System.Security.Cryptography;
using System.Text;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>
/// Answers SYNC as Redis's diskless transfer does, for one client at a time. A failed transfer lacks the second mark.
/// <code>reply = "$EOF:" mark CRLF, RDB file, mark</code>
/// </summary>
internal sealed class RdbSender(Func<Func<Stream>, Stream, Task> export, NodeEndpoints node, ILoggingAdapter log)
{
    private const int MarkDigits = 40;

    private bool _isSending;

    public async Task SendAsync(Stream client)
    {
        if (Interlocked.Exchange(ref _isSending, true))
        {
            await WriteAsync("-ERR this node is already sending an RDB file; try again later\r\n");
            return;
        }
        var mark = RandomNumberGenerator.GetHexString(MarkDigits, lowercase: true);
        try
        {
            await WriteAsync($"$EOF:{mark}\r\n");
            await export(node.Local!.OpenForTransfer, client);
        }
        catch (Exception error)
        {
            log.Warning("the RDB file for a client's SYNC is incomplete: {0}", error.Message);
            return;
        }
        finally
        {
            Volatile.Write(ref _isSending, false);
        }
        await WriteAsync(mark);

        ValueTask WriteAsync(string text) => client.WriteAsync(Encoding.ASCII.GetBytes(text));
    }
}
