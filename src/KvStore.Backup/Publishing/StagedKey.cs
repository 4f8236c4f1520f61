using System.Buffers;
using System.Text;
using KvStore.Commands.Values;

namespace KvStore.Backup.Publishing;

/// <summary>When the leader publishes a key. An unfinished key counts as absent and unchanged.</summary>
public enum PublishIf
{
    /// <summary>The key does not exist.</summary>
    Absent,

    /// <summary>Nobody has written the key since the <see cref="KeyPublisher"/> was opened.</summary>
    Unchanged,

    /// <summary>Both: the key does not exist, and not because a client has deleted it since.</summary>
    AbsentAndUnchanged,

    /// <summary>No tombstone since then has been collected, so the commands can compare versions themselves.</summary>
    Uncollected,

    /// <summary>In any case.</summary>
    Always,
}

/// <summary>The unsent commands that write one key, and the outcome of those that were sent.</summary>
/// <param name="name">The storage key.</param>
/// <param name="condition">When they may run.</param>
public sealed class StagedKey(byte[] name, PublishIf condition)
{
    /// <summary>The most that a single write adds to its member's bytes in the log, besides the key.</summary>
    private const int RecordBytes = 48;

    private readonly Queue<(ReadOnlyMemory<byte> Bytes, long Cost)> _commands = new();
    private readonly StringBuilder _digits = new();

    // Each step adds further commands; null once there are no more.
    private IEnumerator<bool>? _source;

    /// <summary>The storage key.</summary>
    public byte[] Name => name;

    /// <summary>When the commands may run.</summary>
    public PublishIf Condition => condition;

    /// <summary>
    /// The deadline of the finished key, or 0; null if the commands merge into the present key, and can be repeated.
    /// </summary>
    public long? DeadlineMs { get; init; }

    /// <summary>True if the commands leave <see cref="DeadlineMs"/> themselves.</summary>
    public bool SetsOwnDeadline { get; init; }

    /// <summary>An upper bound of the unsent commands' bytes, in a stage and in the log.</summary>
    public long Cost { get; private set; }

    /// <summary>True if the condition was false, so that the key is as a client has left it.</summary>
    public bool IsKept { get; internal set; }

    /// <summary>The parts that the node has published.</summary>
    public int Parts { get; private set; }

    /// <summary>The mark of its group after the last of them.</summary>
    internal byte[]? Mark { get; set; }

    /// <summary>True if its further commands come from a file, which is gone once the next key is taken.</summary>
    internal bool IsUnread => _source is not null;

    internal bool HasCommands => _commands.Count > 0;

    internal bool HasSeveralCommands => _commands.Count > 1;

    /// <summary>Adds a command.</summary>
    /// <param name="words">Its name and arguments.</param>
    /// <param name="writes">How many single members it writes.</param>
    public void Add(IReadOnlyCollection<byte[]> words, int writes = 1)
    {
        ArgumentNullException.ThrowIfNull(words);
        var bytes = new ArrayBufferWriter<byte>(sizeof(int) + words.Sum(static word => sizeof(int) + word.Length));
        StagedCommands.WriteCount(bytes, words.Count);
        foreach (var word in words)
            StagedCommands.WriteWord(bytes, word);
        Add(bytes.WrittenMemory, writes);
    }

    /// <summary>Whether a published command, counted from 0, has replied with more than 0 or nothing.</summary>
    public bool HadEffect(int command) => command < _digits.Length && _digits[command] == '1';

    internal void Add(ReadOnlyMemory<byte> encoded, int writes)
    {
        var cost = encoded.Length + ((long)writes * (name.Length + RecordBytes));
        _commands.Enqueue((encoded, cost));
        Cost += cost;
    }

    /// <summary>Runs steps that add commands: at once, or for a large key as those are needed.</summary>
    internal void AddLazily(IEnumerable<bool> steps, bool isLarge)
    {
        _source = steps.GetEnumerator();
        ReadAhead(isLarge ? KeyPublisher.BytesAtOnce : long.MaxValue, commands: 1);
    }

    /// <summary>Whether all unsent commands are within a cost.</summary>
    internal bool FitsIn(long maxCost)
    {
        ReadAhead(maxCost, commands: 1);
        return Cost <= maxCost;
    }

    /// <summary>Removes the next commands up to a cost, but at least a number of them.</summary>
    internal ReadOnlyMemory<byte> Take(long maxCost, int least = 1)
    {
        ReadAhead(maxCost, least);
        var (taken, before) = (new List<ReadOnlyMemory<byte>>(), Cost);
        while (_commands.TryPeek(out var next) && (taken.Count < least || before - Cost + next.Cost <= maxCost))
        {
            taken.Add(_commands.Dequeue().Bytes);
            Cost -= next.Cost;
        }
        if (taken is [var only])
            return only;
        var joined = new ArrayBufferWriter<byte>(taken.Sum(static bytes => bytes.Length));
        taken.ForEach(bytes => joined.Write(bytes.Span));
        return joined.WrittenMemory;
    }

    internal void OnPublished(string digits)
    {
        _digits.Append(digits);
        Parts++;
    }

    // Beyond what the caller takes, so that the rest shows whether more is to come.
    private void ReadAhead(long cost, int commands)
    {
        while (_source is not null && (Cost <= cost || _commands.Count <= commands))
            _source = _source.MoveNext() ? _source : null;
    }
}
