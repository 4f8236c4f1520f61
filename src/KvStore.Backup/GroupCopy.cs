using KvStore.Client;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Backups;

namespace KvStore.Backup;

/// <summary>The pages of one group's copy (<see cref="CopyPage"/>), which all come from one node.</summary>
internal sealed class GroupCopy(BackupCluster cluster, string group, string folder) : IDisposable
{
    private readonly Spool _entries = new(folder);
    private readonly Spool _changes = new(folder);
    private long _ticket;

    public string Group => group;

    public long Bytes => _entries.Length + _changes.Length;

    public bool HasFieldDeadlines => _entries.HasFieldDeadlines || _changes.HasFieldDeadlines;

    public CopyState State { get; private set; }

    /// <summary>The cut of the last page, if it had one.</summary>
    public CopyCut? Cut { get; private set; }

    public async Task ReadPageAsync()
    {
        // A node that fails is not asked to end the copy, which could take another timeout.
        (var asked, _ticket) = (_ticket, 0);
        var reply = await AskForPageAsync(asked);
        try
        {
            if (reply.Items is not [var ticket, var entries, var changes, var state, var cut])
                throw new FormatException($"a page has {reply.Items.Count} parts and not 5");
            (_ticket, State) = (ticket.Integer, (CopyState)state.Integer);
            Cut = cut.Bytes.IsEmpty ? null : CopyCut.Decode(cut.Bytes);
            _entries.Add(entries.Bytes);
            _changes.Add(changes.Items.Select(static block => block.Bytes));
        }
        catch (FormatException error)
        {
            throw new InvalidReplyException($"invalid reply from the node: {error.Message}");
        }
    }

    /// <summary>Tells the node to queue no more changes.</summary>
    public async Task EndAsync()
    {
        try
        {
            if (_ticket != 0)
                await cluster.SendAsync(group, "KVDATA", "EXPORT", $"{_ticket}", "END");
        }
        catch (BackupInterruptedException)
        {
            // The node drops a copy that nobody reads.
        }
    }

    /// <inheritdoc cref="BatchReplay.Steps"/>
    public IEnumerable<int> Replay(BatchReplay replay, int range) => replay.Steps(Cut!, range, RecordsOf(range));

    /// <inheritdoc cref="BatchReplay.Keys"/>
    public IEnumerable<(int Database, byte[] Key)> Keys(BatchReplay replay, int range) =>
        replay.Keys(Cut!, RecordsOf(range));

    public void Dispose()
    {
        _entries.Dispose();
        _changes.Dispose();
    }

    private async Task<Reply> AskForPageAsync(long ticket)
    {
        try
        {
            return await cluster.AskAsync(
                group, "KVDATA", "EXPORT", $"{ticket}", "EXACT", $"{BackupFormat.Version}");
        }
        catch (BackupRefusedException error) when (error.LacksMemory)
        {
            // The node keeps queueing changes for a copy whose page it could not send.
            _ticket = ticket;
            throw new BackupException($"a node of group {group} has {BackupException.LongValue}");
        }
    }

    private Records RecordsOf(int range) => _entries.Read(range).Then(_changes.Read(range));
}
