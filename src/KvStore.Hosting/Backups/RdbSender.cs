using System.Security.Cryptography;
using System.Text;
using KvStore.Backup;

namespace KvStore.Hosting.Backups;

/// <summary>
/// Answers SYNC as Redis's diskless transfer does, for one client at a time. A failed transfer lacks the second mark.
/// <code>reply = "$EOF:" mark CRLF, RDB file, mark</code>
/// </summary>
/// <param name="source">Makes the file.</param>
/// <param name="folder">The folder for temporary files.</param>
/// <param name="log">The node's log.</param>
internal sealed class RdbSender(RdbSource source, string folder, ILoggingAdapter log)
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
        var (end, hasBegun) = (RandomNumberGenerator.GetHexString(MarkDigits, lowercase: true), false);
        try
        {
            using var snapshot = await source.ReadAsync(folder, copies: 1, CancellationToken.None);
            if (snapshot.Staleness is { } doubt)
                throw new BackupException($"{doubt}, so the data may be stale; kv backup and kv export still copy it");
            hasBegun = true;
            await WriteAsync($"$EOF:{end}\r\n");
            var gap = await RdbSource.OffThePoolAsync(() => source.Write(snapshot, client, CancellationToken.None));
            if (gap is not null)
                log.Warning("the RDB file for a client's SYNC {0}", gap);
        }
        catch (Exception error)
        {
            log.Warning("the RDB file for a client's SYNC is incomplete: {0}", BackupException.CauseOf(error));
            if (hasBegun)
                return;
            end = $"-ERR {BackupException.CauseOf(error)}\r\n";
        }
        finally
        {
            Volatile.Write(ref _isSending, false);
        }
        await WriteAsync(end);

        ValueTask WriteAsync(string text) => client.WriteAsync(Encoding.UTF8.GetBytes(text));
    }
}
