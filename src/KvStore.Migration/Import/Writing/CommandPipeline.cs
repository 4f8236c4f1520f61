using System.Buffers.Text;
using System.Text;
using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Core.Storage;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>
/// Sends commands without waiting for each reply, with a bounded number in flight. Handlers run on the caller's thread,
/// in the order of the commands, during <see cref="SendIfFull"/> and <see cref="Drain"/>.
/// </summary>
internal sealed class CommandPipeline(NodeConnection connection, TimeSpan timeout)
{
    /// <summary>Enough to keep a node busy over a link with a round trip of some milliseconds.</summary>
    private const int MaxBatchesInFlight = 8;

    private const int BatchCommands = 1024;
    private const int BatchBytes = 64 * 1024;

    private readonly Queue<CommandBatch> _inFlight = new();
    private readonly Stack<CommandBatch> _free = new();
    private readonly bool?[] _isSelectable = new bool?[StorageKey.MaxDatabases];
    private CommandBatch _batch = new();
    private int _database;

    /// <summary>A handler for a command that must succeed.</summary>
    /// <exception cref="FailedException">The reply is an error.</exception>
    public static void Require(RecordKey key, Reply reply)
    {
        if (reply.IsError)
            throw new FailedException($"the node refused the key {ImportReport.Show(key.Name)}: {reply}", reply);
    }

    /// <summary>Publishes keys on this connection. Call <see cref="Drain"/> before each use of the result.</summary>
    public KeyPublisher OpenPublisher(Action<string> warn)
    {
        try
        {
#pragma warning disable VSTHRD002 // Sources pass spans, so they cannot await.
            return connection.OpenPublisherAsync(warn).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        }
        catch (BackupRefusedException error)
        {
            throw new FailedException(error.Message, error.Reply);
        }
    }

    /// <summary>Switches to a database for the following commands. Returns false if the node has no such one.</summary>
    public bool TrySelect(int database)
    {
        if (database == _database)
            return true;
        if (database is < 0 or >= StorageKey.MaxDatabases || _isSelectable[database] == false)
            return false;
        var number = Encoding.ASCII.GetBytes($"{database}");
        // The first time must be awaited: if it failed, the following writes would go to the wrong database.
        if (_isSelectable[database] == true)
        {
            Begin("SELECT"u8, number, 0, Require);
        }
        else if (Ask("SELECT"u8, number) is { IsError: true } refusal)
        {
            _isSelectable[database] = false;
            return $"{refusal}" == "ERR DB index is out of range"
                ? false
                : throw new FailedException($"the node refused database {database}: {refusal}");
        }
        _isSelectable[database] = true;
        _database = database;
        return true;
    }

    /// <summary>Starts a command on a key. Exactly <paramref name="more"/> words must be added.</summary>
    public void Begin(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, int more, ReplyHandler handler) =>
        _batch.Begin(name, new RecordKey(_database, key), more, handler);

    public void Add(ReadOnlySpan<byte> word) => _batch.Add(word);

    public void Add(long number)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(number, digits, out var length);
        _batch.Add(digits[..length]);
    }

    /// <summary>Sends a command with one argument, and waits for its reply and all earlier ones.</summary>
    public Reply Ask(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        Reply? answer = null;
        Begin(name, key, 0, (_, reply) => answer = reply);
        Drain();
        return answer!;
    }

    /// <summary>Call it between commands. Those that it does not separate are sent together.</summary>
    public void SendIfFull()
    {
        if (_batch.Count >= BatchCommands || _batch.Bytes >= BatchBytes)
            Send();
    }

    /// <summary>Waits for all replies.</summary>
    public void Drain()
    {
        if (_batch.Count > 0)
            Send();
        while (_inFlight.Count > 0)
            FinishOldest();
    }

    private void Send()
    {
        _batch.Start();
        connection.Send(_batch);
        _inFlight.Enqueue(_batch);
        while (_inFlight.TryPeek(out var oldest) && (oldest.IsCompleted || _inFlight.Count > MaxBatchesInFlight))
            FinishOldest();
        _batch = _free.TryPop(out var free) ? free : new CommandBatch();
    }

    private void FinishOldest()
    {
        var oldest = _inFlight.Dequeue();
        oldest.Finish(timeout);
        _free.Push(oldest);
    }
}
