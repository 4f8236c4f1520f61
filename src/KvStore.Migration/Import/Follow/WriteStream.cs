using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>Whole transactions and single writes of the source.</summary>
/// <param name="Commands">They start in the database of the previous checkpoint.</param>
/// <param name="Next">The checkpoint after them.</param>
internal sealed record WriteBatch(IReadOnlyList<KvValue[]> Commands, Checkpoint Next);

/// <summary>Cuts a replication stream into batches, never inside a transaction, and counts its offset.</summary>
internal sealed class WriteStream(Checkpoint start, int databases, Action<string> onWarning)
{
    // A batch is one turn of the target, in which its other clients wait.
    private const int BatchCommands = 2000;
    private const int BatchBytes = 512 * 1024;

    /// <summary>A transaction is kept in memory until its end.</summary>
    private const long MaxTransactionBytes = 1L << 30;

    private readonly ReplyReader _reader = new();
    private readonly List<KvValue[]> _uncommitted = [];
    private Checkpoint _taken = start;
    private long _offset = start.Offset;
    private int _database = start.Database;
    private InexactTypes _inexact = start.Inexact;
    private bool _hasWarned;

    public bool IsInTransaction { get; private set; }

    public void Append(ReadOnlySpan<byte> bytes) => _reader.Append(bytes);

    /// <summary>The next batch; null if more bytes are needed.</summary>
    public WriteBatch? Take() => Take(ReadAppended);

    /// <summary>The next batch of the commands from another reader, which returns null when it has no more.</summary>
    public WriteBatch? Take(Func<KvValue[]?> read)
    {
        List<KvValue[]> commands = [];
        var (offset, database) = (_taken.Offset, _taken.Database);
        while (commands.Count < BatchCommands && offset - _taken.Offset < BatchBytes && read() is { } next)
        {
            Add(next);
            if (_offset - offset > MaxTransactionBytes)
                throw new FailedException($"the source sent a transaction of more than {MaxTransactionBytes} bytes");
            if (IsInTransaction)
                continue;
            commands.AddRange(_uncommitted);
            _uncommitted.Clear();
            (offset, database) = (_offset, _database);
        }
        if (offset == _taken.Offset)
            return null;
        _taken = _taken with { Offset = offset, Database = database, Inexact = _inexact };
        return new(commands, _taken);
    }

    // A type, the digits and a line end.
    private static int HeaderBytes(int number) => number < 10 ? 4 : 1 + HeaderBytes(number / 10);

    private KvValue[]? ReadAppended()
    {
        if (!_reader.TryRead(out var command))
            return null;
        if (command.Items.Count == 0 || command.Items.Any(static word => word.Kind != ReplyKind.Bulk))
            throw new FailedException($"the source's stream has no command at offset {_offset}");
        return [.. command.Items.Select(static word => word.Value)];
    }

    private int DatabaseAt(KvValue[] words, int at) =>
        ReplicatedCommand.NumberAt(words, at) is var number && number < databases
            ? (int)number
            : throw new FailedException(
                $"the source uses database {words[at]}, which the target does not have; raise its kv.databases");

    private void Add(KvValue[] words)
    {
        _offset += HeaderBytes(words.Length) + words.Sum(static word => HeaderBytes(word.Length) + word.Length + 2L);
        var name = words[0].ToString().ToUpperInvariant();
        words[0] = name;
        if (name == "SELECT")
            _database = DatabaseAt(words, 1);
        if (name == "SWAPDB")
            _ = (DatabaseAt(words, 1), DatabaseAt(words, 2));
        _inexact |= InexactWrites.TypeOf(name);
        if (!_hasWarned && ReplicatedCommand.UsesProducers(words))
        {
            _hasWarned = true;
            onWarning($"{ReplicatedCommand.Describe(words)} uses idempotent producers (IDMP), which the target lacks; "
                + "the entries are copied, but the application must do without IDMP after the switch");
        }
        if (name is "MULTI" or "EXEC")
            IsInTransaction = name == "MULTI";
        else if (ReplicatedCommand.Translate(words) is { } write)
            _uncommitted.Add(write);
    }
}
