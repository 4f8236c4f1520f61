using KvStore.Client;
using KvStore.Core.Replication.Messages;

namespace KvStore.Backup;

/// <summary>A reply to <c>KVDATA EXPORT</c>.</summary>
/// <param name="Next">The next cursor; "0" at the end.</param>
/// <param name="Records">The entries.</param>
/// <param name="Count">How many there are.</param>
public sealed record ExportPage(string Next, ReadOnlyMemory<byte> Records, int Count)
{
    /// <summary>Reads and checks a reply.</summary>
    /// <exception cref="InvalidReplyException">It is malformed.</exception>
    public static ExportPage Read(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        if (reply.Items is not [var next, var records, var count])
        {
            throw new InvalidReplyException(
                $"the node's answer has {reply.Items.Count} parts and not 3: is it a KvStore node of this version?");
        }
        var page = new ExportPage(next.ToString(), records.Bytes, (int)count.Integer);
        try
        {
            EntryRecord.Validate(page.Records.Span, page.Count);
        }
        catch (FormatException error)
        {
            throw new InvalidReplyException($"invalid reply from the node: {error.Message}");
        }
        return page;
    }
}
