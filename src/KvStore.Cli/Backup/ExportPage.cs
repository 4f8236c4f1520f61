using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Client;
using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Cli.Backup;

/// <summary>A reply to <c>KVDATA EXPORT</c>.</summary>
/// <param name="Next">The next cursor; "0" at the end.</param>
/// <param name="Records">The entries.</param>
/// <param name="Count">How many there are.</param>
internal sealed record ExportPage(string Next, ReadOnlyMemory<byte> Records, int Count)
{
    /// <summary>Reads and checks a reply.</summary>
    /// <exception cref="NoConnectionException">It is malformed.</exception>
    public static ExportPage Read(Reply reply)
    {
        var parts = reply.Array(3);
        var page = new ExportPage(parts[0].ToString(), parts[1].Bytes, (int)parts[2].Integer);
        try
        {
            EntryRecord.Validate(page.Records.Span, page.Count);
        }
        catch (FormatException error)
        {
            throw new NoConnectionException($"invalid reply from the node: {error.Message}");
        }
        return page;
    }

    /// <summary>Appends the entries to a backup, and counts their keys.</summary>
    public void WriteTo(BackupWriter file, KeyCounter keys)
    {
        file.Write(Records.Span, Count);
        for (var rest = Records.Span; !rest.IsEmpty;)
            keys.Add(EntryRecord.Read(ref rest, IncarnationId.None).Key);
    }
}
