using System.Globalization;
using KvStore.Client;
using KvStore.History;

namespace KvStore.Backup;

/// <summary>Sends a command to one node, over a socket or in its process. The reply may be an error.</summary>
public delegate Task<Reply> NodeSender(string[] command, CancellationToken cancellation);

/// <summary>A running node's files, through KVHISTORY. A refusal is a <see cref="BackupRefusedException"/>.</summary>
/// <param name="name">The node's name in messages.</param>
/// <param name="send">Must always reach the same node.</param>
public sealed class NodeHistory(string name, NodeSender send) : IHistorySource
{
    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public bool IsRunningNode => true;

    /// <summary>The last listing has all that the node logged up to this Unix time.</summary>
    public long? CompleteUntilMs { get; private set; }

    /// <summary>The node's group, as of the last listing.</summary>
    public string Group { get; private set; } = "";

    /// <summary>The id of the node's data folder, as of the last listing. File names are unique within it.</summary>
    public string FolderId { get; private set; } = "";

    /// <summary>Returns a source for each ready node of a cluster.</summary>
    /// <param name="any">Reaches any node.</param>
    /// <param name="reach">Returns the sender for a node's name and gateway; null to relay through that node.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<IReadOnlyList<NodeHistory>> OfClusterAsync(
        NodeSender any, Func<string, string, NodeSender>? reach, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(any);
        reach ??= (node, _) => (command, token) => any(["KVCLUSTER", "ON", node, .. command], token);
        var nodes = BackupRefusedException.ThrowIfError(await any(["KVDATA", "NODES"], cancellation));
        return
        [
            .. from node in nodes.Items
               where Field(node, "state").ToString() == "ready"
               let member = Field(node, "name").ToString()
               select new NodeHistory(member, reach(member, Field(node, "gateway").ToString())),
        ];
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation)
    {
        var reply = BackupRefusedException.ThrowIfError(await send(["KVHISTORY", "FILES"], cancellation));
        (Group, FolderId) = (Field(reply, "group").ToString(), Field(reply, "folder").ToString());
        CompleteUntilMs = Field(reply, "complete-until").Integer;
        return
        [
            .. Field(reply, "files").Items.Select(static entry => entry.Items is [var file, var length]
                ? new HistoryFile(file.ToString(), length.Integer)
                : throw new InvalidReplyException("KVHISTORY FILES returned a file without a length")),
        ];
    }

    /// <inheritdoc/>
    public async ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        if (buffer.IsEmpty)
            return 0;
        var reply = await send(["KVHISTORY", "READ", file, Text(offset), Text(buffer.Length)], cancellation);
        if (reply.IsError && reply.ToString().StartsWith("NOFILE", StringComparison.Ordinal))
            throw new FileNotFoundException($"{file} is no longer in the history of {name}.", file);
        return BackupRefusedException.ThrowIfError(reply).Bytes.TryCopyTo(buffer)
            ? reply.Bytes.Length
            : throw new InvalidReplyException("KVHISTORY READ returned more bytes than were requested");
    }

    /// <summary>Removes the node's history. It takes as long as a snapshot.</summary>
    public async Task PurgeAsync(CancellationToken cancellation) =>
        BackupRefusedException.ThrowIfError(await send(["KVHISTORY", "PURGE"], cancellation));

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static Reply Field(Reply reply, string field) =>
        reply.Find(field) ?? throw new InvalidReplyException($"the node's reply lacks the field '{field}'");
}
