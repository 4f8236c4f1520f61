using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Commands.Values;

namespace KvStore.Backup.Publishing;

// Publishing a key. Restores and imports write while clients do, and may be interrupted. So they use one operation: a
// conditional transaction on one key, which may be far larger than EXEC allows.
// 1. Mark. KVDATA MARK returns the clock of each group's latest write, and the limits (KvStageCommands).
// 2. Stage. KVDATA STAGE sends the key's commands to the leader in pieces. They stay in the memory of that connection's
//    session, and are neither logged nor replicated. A small key skips this step.
// 3. Publish. KVDATA PUBLISH checks the user's permission for each command, and tests the condition. It then runs the
//    commands in one transaction, which any error rolls back (KvPublishCommand).
//
//   ABSENT        the key does not exist                               imports
//   UNCHANGED     no entry or collected tombstone is above the mark    --merge, and --until --replace
//   both          both hold                                            --missing, and a backup without a mode or
//                                                                      with --replace
//   UNCOLLECTED   no collected tombstone is above the mark             --newer, whose commands compare versions
//   none                                                               --overwrite, and kv import --replace
//
// One leader stamps all writes, each above everything that it has seen. So a later write is above the mark, whatever
// the clocks say.
//
// A stage is not a hidden key, because a rename copies, and a stored stage would need its own format, repair and
// collection. It ends with its connection. If the leader changes, the client gets TRYAGAIN and sends it again. A repeat
// after TIMEOUT is safe too: it has the same effect, or finds its condition false, and the key then counts as skipped.
//
// Tombstones are collected within seconds, and a restore does not delay that. Instead, every replica records the
// tombstones that it collects, in memory (CollectedKeys). So a mark needs no connection or lease, and a new leader can
// test it too. Each range has a horizon: the clock up to which deletions may be missing from that record. PUBLISH
// answers an error if its condition holds, but the mark is below the horizon. The horizon rises:
// * when the oldest keys are dropped from the record, to their newest clock,
// * when the replica recovers or loads from a donor, to the watermark of those contents and the slot map's clock, and
// * when the group gets the range, to the slot map's clock, because a move carries no tombstones.
//
// The writes must fit in one log item. So the stages of a node share three quarters of that size, or an eighth of its
// heap limit or the longest write that its peers take, if either is less. A node always takes a stage that the longest
// value needs. MARK advises less, so that a stage fits into memory with its copies even at the data's ceiling. An
// application must not block a restore, so a user without KVDATA IMPORT gets half of the room, and its stages are
// dropped when a user with that command needs more.
//
// A larger key is published in parts. Each leaves a deadline in the year 9011 that contains its number, and the next
// part requires that deadline. So a part that was lost or repeated in a failover is noticed. Such an unfinished key
// satisfies ABSENT and UNCHANGED. A merge keeps the key's own deadline, so its next part requires UNCHANGED since the
// last.
//
// The members of a large collection travel in runs (MemberRuns). An import sends ordinary commands, such as HSET, for
// streams, for fields with deadlines, and for a user without KVDATA IMPORT. Those take several times longer.

/// <summary>Runs a pipeline on one connection, and returns its replies, errors included.</summary>
public delegate Task<IReadOnlyList<Reply>> SendPipeline(IReadOnlyList<byte[][]> commands);

/// <summary>
/// Writes keys whole with <c>KVDATA PUBLISH</c>, for restores and imports. A small key takes one command, and a large
/// one is staged first. A key that exceeds a stage is published in parts, and has the deadline of an unfinished key
/// between them.
/// </summary>
public sealed class KeyPublisher
{
    /// <summary>Enough to hide the round trip, with replies that fit into the buffers of a connection.</summary>
    internal const int CommandsAtOnce = 512;

    /// <summary>Bytes sent at once, give or take a piece.</summary>
    internal const int BytesAtOnce = 1024 * 1024;

    /// <summary>A key that is not published whole gains nothing from larger parts, which every node copies.</summary>
    private const int MaxPartBytes = 8 * 1024 * 1024;

    /// <summary>With their pauses they take 17 s, which outlasts several changes of leader.</summary>
    private const int MaxAttempts = 13;

    private const int FirstPauseMs = 50;
    private const int LongestPauseMs = 2_000;

    private static readonly byte[] KvData = "KVDATA"u8.ToArray();

    private readonly TimeProvider _time;
    private readonly Action<string> _warn;
    private byte[][] _marks = [];
    private int _pieceBytes;

    private KeyPublisher(SendPipeline send, TimeProvider time, Action<string> warn) =>
        (Send, _time, _warn) = (send, time, warn);

    /// <summary>Reaches any node. The marks stay valid on another connection.</summary>
    public SendPipeline Send { get; set; }

    /// <summary>The most bytes of a backup that this process may hold while it groups them by key.</summary>
    public long MaxHeldBytes { get; set; } = long.MaxValue;

    /// <summary>Why the cluster publishes no keys whole for this user; null if it does.</summary>
    public Reply? Obstacle { get; private set; }

    /// <summary>The largest <see cref="StagedKey.Cost"/> that is published at once.</summary>
    public long StageBytes { get; private set; }

    /// <summary>Differs between two marks if a group has taken a write meanwhile. Nodes of 0.8.0 do not tell.</summary>
    public string LatestWrites { get; private set; } = "";

    /// <summary>Marks the moment for <see cref="PublishIf.Unchanged"/>, and asks for the limits.</summary>
    /// <param name="send">Reaches any node.</param>
    /// <param name="time">Times the pauses between attempts.</param>
    /// <param name="warn">Is told whenever a key may be seen in part.</param>
    /// <exception cref="BackupRefusedException">A group is unavailable.</exception>
    public static async Task<KeyPublisher> OpenAsync(SendPipeline send, TimeProvider time, Action<string> warn)
    {
        var publisher = new KeyPublisher(send, time, warn);
        await publisher.MarkAsync();
        return publisher;
    }

    /// <summary>Whether an error means that the cluster is unavailable for now.</summary>
    public static bool IsTemporary(string error) => error?.Split(' ')[0]
        is "TIMEOUT" or "NOQUORUM" or "NOLEADER" or "LOADING" or "TRYAGAIN" or "CLUSTERDOWN" or "UNAVAILABLE" or "BUSY"
        or "READONLY";

    /// <summary>Moves the moment for <see cref="PublishIf.Unchanged"/> to the present.</summary>
    public async Task MarkAsync()
    {
        var reply = await RepeatAsync(async () => (await Send([[KvData, Word("MARK")]]))[0]);
        if (IsTemporary(reply))
            throw new BackupRefusedException(reply);
        Obstacle = reply.IsError ? reply : null;
        if (reply.IsError)
            return;
        if (reply.Items.Count == 0 || reply.Items.Any(static group => group.Items.Count < 3))
            throw new InvalidReplyException("the node's answer to KVDATA MARK is malformed");
        _marks = [.. reply.Items.Select(static group => group.Items[0].Bytes.ToArray())];
        LatestWrites = string.Join(
            ' ', reply.Items.Select(static g => $"{g.Items.ElementAtOrDefault(4)}").Order(StringComparer.Ordinal));
        StageBytes = reply.Items.Min(static group => group.Items[1].Integer);
        _pieceBytes = (int)Math.Clamp(reply.Items.Min(static group => group.Items[2].Integer), 1, BytesAtOnce);
    }

    /// <summary>Publishes keys of different names, and returns each once it is done or kept.</summary>
    /// <exception cref="KeyRefusedException">The node refused one. Keys beside it may have been published.</exception>
    public async IAsyncEnumerable<StagedKey> PublishAsync(IEnumerable<StagedKey> keys)
    {
        if (Obstacle is not null)
            _warn($"keys are written member by member, and may overwrite what clients write meanwhile: {Obstacle}");
        foreach (var batch in Batches(keys))
        {
            KeyRefusedException? refusal = null;
            try
            {
                await (Obstacle is not null ? UnstagedWrites.SendAsync(batch, Send)
                    : batch is [var large] && large.Cost > _pieceBytes ? PublishAsync(large, isComplete: true)
                    : PublishSmallAsync(batch));
            }
            catch (KeyRefusedException error)
            {
                refusal = error;
            }
            foreach (var key in batch.TakeWhile(key => key.Name != refusal?.Name && (key.IsKept || key.Parts > 0)))
                yield return key;
            if (refusal is not null)
                throw refusal;
        }
    }

    /// <summary>Stages and publishes one key. While commands are still to come, it sends only full parts.</summary>
    /// <exception cref="BackupException">The node refused it, or it has changed between two parts.</exception>
    public async Task PublishAsync(StagedKey key, bool isComplete)
    {
        ArgumentNullException.ThrowIfNull(key);
        while (!key.IsKept && (isComplete ? key.HasCommands : key.Cost > StageBytes && key.HasSeveralCommands))
        {
            var isWhole = key.Parts == 0 && key.FitsIn(StageBytes);
            var maxBytes = isWhole ? StageBytes : Math.Min(StageBytes, MaxPartBytes);
            // The deletion that begins a backup's key would leave nothing to mark.
            var commands = key.Take(maxBytes, least: key is { Parts: 0, SetsOwnDeadline: true } ? 2 : 1);
            if (key is { Parts: 0, HasCommands: true })
                _warn($"the key {RestorePlan.Shown(key.Name)} exceeds {StageBytes} bytes, so it is written in parts");
            var attempts = 0;
            Take(key, await RepeatAsync(() =>
            {
                attempts++;
                return StageAndPublishAsync(key, commands);
            }));
            // The first part of a merge leaves no deadline by which its repeat could recognise it.
            if (key.IsKept && (key.Parts > 0 || (attempts > 1 && key is { HasCommands: true, DeadlineMs: null })))
            {
                throw new BackupException(
                    $"the key {RestorePlan.Shown(key.Name)} was written, evicted or lost between its parts, and may be "
                    + "incomplete; stop its writers" + (key.DeadlineMs is null ? "" : ", and delete it"));
            }
        }
    }

    internal void RequireRoomFor(long heldBytes)
    {
        if (heldBytes > MaxHeldBytes)
            throw new BackupException("a key is too large for this node's memory; use kv restore instead");
    }

    private static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[] Word(long number) => Word(number.ToString(CultureInfo.InvariantCulture));

    private static bool IsTemporary(Reply reply) => reply.IsError && IsTemporary(reply.ToString());

    private static void Take(StagedKey key, Reply reply)
    {
        if (reply.IsError)
            throw new KeyRefusedException(key.Name, reply);
        key.IsKept = reply.Kind == ReplyKind.Null;
        if (key.IsKept)
            return;
        if (reply.Items is not [var digits, var mark, ..])
            throw new InvalidReplyException("the node's answer to KVDATA PUBLISH is malformed");
        key.OnPublished(Encoding.ASCII.GetString(digits.Bytes.Span));
        key.Mark = key.HasCommands ? mark.Bytes.ToArray() : null;
    }

    // A large key is a batch of its own.
    private IEnumerable<List<StagedKey>> Batches(IEnumerable<StagedKey> keys)
    {
        var (batch, bytes) = (new List<StagedKey>(), 0L);
        foreach (var key in keys)
        {
            var cost = Obstacle is null && key.Cost > _pieceBytes ? BytesAtOnce : key.Cost;
            if (batch.Count == CommandsAtOnce || (batch.Count > 0 && bytes + cost > BytesAtOnce))
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }
            batch.Add(key);
            bytes += cost;
            if (!key.IsUnread)
                continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }
        if (batch.Count > 0)
            yield return batch;
    }

    private async Task PublishSmallAsync(List<StagedKey> keys)
    {
        var open = keys.ConvertAll(
            key => (Key: key, Command: CommandOf(key, "COMMANDS", key.Take(key.Cost).ToArray())));
        for (var attempt = 1; open.Count > 0; attempt++)
        {
            var answered = open.Zip(await Send(open.ConvertAll(static sent => sent.Command))).ToList();
            open.Clear();
            foreach (var (sent, reply) in answered)
            {
                if (IsTemporary(reply) && attempt < MaxAttempts)
                    open.Add(sent);
                else
                    Take(sent.Key, reply);
            }
            if (open.Count > 0)
                await PauseAsync(attempt);
        }
    }

    private async Task<Reply> StageAndPublishAsync(StagedKey key, ReadOnlyMemory<byte> commands)
    {
        var id = Word($"{Guid.NewGuid():N}");
        var pieces = Enumerable.Range(0, ((commands.Length - 1) / _pieceBytes) + 1).Select(piece =>
        {
            var offset = piece * _pieceBytes;
            var bytes = commands.Slice(offset, Math.Min(_pieceBytes, commands.Length - offset)).ToArray();
            return new[] { KvData, Word("STAGE"), key.Name, id, Word(commands.Length), Word(offset), bytes };
        });
        foreach (var pipeline in pieces.Chunk(Math.Min(CommandsAtOnce, BytesAtOnce / _pieceBytes)))
        {
            if ((await Send(pipeline)).FirstOrDefault(static reply => reply.IsError) is { } error)
                return error;
        }
        return (await Send([CommandOf(key, "STAGE", id)]))[0];
    }

    // Call it once the part's commands have been taken from the key.
    private byte[][] CommandOf(StagedKey key, string source, byte[] argument)
    {
        List<byte[]> words = [KvData, Word("PUBLISH"), key.Name, Word(source), argument];
        var unfinishedMs = StagedCommands.UnfinishedMs + key.Parts;
        if (key.DeadlineMs is { } finalMs && (key.HasCommands || key.Parts > 0 || !key.SetsOwnDeadline))
            words.AddRange(Word("PXAT"), Word(key.HasCommands ? unfinishedMs : finalMs));
        if (key is { Parts: > 0, DeadlineMs: not null })
            words.AddRange(Word("AFTER"), Word(unfinishedMs - 1));
        else
            words.AddRange(WordsOf(key.Condition, key.Mark is { } afterPart ? [afterPart] : _marks));
        return [.. words];
    }

    private static byte[][] WordsOf(PublishIf condition, byte[][] marks) => condition switch
    {
        PublishIf.Unchanged => [Word("UNCHANGED"), .. marks],
        PublishIf.AbsentAndUnchanged => [Word("ABSENT"), Word("UNCHANGED"), .. marks],
        PublishIf.Uncollected => [Word("UNCOLLECTED"), .. marks],
        PublishIf.Absent => [Word("ABSENT")],
        _ => [],
    };

    // A repeat is safe after any outcome: it replaces or merges the same key, or its condition has become false.
    private async Task<Reply> RepeatAsync(Func<Task<Reply>> ask)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (await ask() is var reply && (!IsTemporary(reply) || attempt == MaxAttempts))
                return reply;
            await PauseAsync(attempt);
        }
    }

    private Task PauseAsync(int attempt) =>
        Task.Delay(TimeSpan.FromMilliseconds(Math.Min(FirstPauseMs << (attempt - 1), LongestPauseMs)), _time);
}
