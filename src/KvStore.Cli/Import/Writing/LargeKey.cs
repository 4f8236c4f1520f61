using KvStore.Cli.Errors;
using KvStore.Cli.Import.Records;
using KvStore.Client;

namespace KvStore.Cli.Import.Writing;

/// <summary>
/// A large collection, written in chunks. A new key has its own name from the start, because RENAME copies every member
/// and blocks the node. A replacement has a <see cref="StagingName"/>, so that a failure leaves the old value.
/// Until it is complete, its expiry time is <see cref="UnfinishedMark"/>. Unlike a separate marker key, that mark is
/// created and removed atomically with the key, so a rerun cannot mistake another client's key for an unfinished one.
/// </summary>
internal sealed class LargeKey(CommandPipeline pipeline, ImportReport report, byte[] key, CollectionKind kind)
{
    /// <summary>A Unix time in milliseconds, in the year 9011.</summary>
    public const long UnfinishedMark = 222_222_222_222_222;

    /// <summary>A stream takes a command for each entry, and is checked after this many.</summary>
    private const int EntriesPerCheck = 1024;

    /// <summary>RENAME gets the usual timeout once more for each this many chunks.</summary>
    private const int ChunksPerTimeout = 8;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private byte[]? _stagingName;
    private int _chunks;
    private bool _hasExpired;

    // The length at the last check, and the members that were added since.
    private long? _length;
    private long _added;
    private Reply? _error;

    /// <summary>Null, or the reason why the node does not accept the key.</summary>
    public string? Refusal =>
        _hasExpired ? SkipReason.Expired : _error is null ? null : ImportTarget.SkipReasonOf(_error);

    /// <summary>Counts the fields that may have expired since they were written.</summary>
    public required Func<long> ShortLived { get; init; }

    /// <summary>Called with the reason before the old value is overwritten in place.</summary>
    public required Action<string> OnUnstaged { get; init; }

    private int RenameTimeouts => 1 + (_chunks / ChunksPerTimeout);

    private byte[] Name => _stagingName ?? key;

    private ReadOnlySpan<byte> LengthCommand => kind switch
    {
        CollectionKind.List => "LLEN"u8,
        CollectionKind.Set => "SCARD"u8,
        CollectionKind.Hash => "HLEN"u8,
        CollectionKind.SortedSet => "ZCARD"u8,
        CollectionKind.String => "STRLEN"u8,
        _ => "XLEN"u8,
    };

    /// <summary>Creates the key from a payload of RESTORE. An unfinished key is always replaced.</summary>
    public void Create(ReadOnlySpan<byte> payload, bool replaces, int maxKeyBytes)
    {
        var expiry = Restore(payload, replaces: false);
        if (Refusal == SkipReason.Exists && (replaces || expiry == UnfinishedMark))
        {
            if (expiry != UnfinishedMark)
                Stage(StagingName.Of(key, maxKeyBytes));
            Restore(payload, replaces: true);
        }
        ThrowIfFailed();
    }

    /// <summary>Sends a command that adds <paramref name="members"/>, or -1. The words follow the key.</summary>
    public void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members)
    {
        if (kind != CollectionKind.Stream || _length is null || _added >= EntriesPerCheck)
            Check();
        if (Refusal is not null)
            return;
        // A source may repeat a name, so only the replies tell how much a hash or a set grows.
        var isCounted = members < 0 || kind is CollectionKind.List or CollectionKind.Stream or CollectionKind.String;
        _added += isCounted ? members : 0;
        pipeline.Begin(command, Name, words.Count, isCounted ? OnWritten : OnAdded);
        foreach (var word in words)
            pipeline.Add(word);
        pipeline.SendIfFull();
    }

    /// <summary>Checks the key and replaces its mark, unless there is a <see cref="Refusal"/>.</summary>
    public void Commit(long? expiresAtMs)
    {
        Check();
        if (Refusal is not null)
            return;
        Reply? reply = null;
        if (expiresAtMs is { } deadline)
        {
            pipeline.Begin("PEXPIREAT"u8, Name, 1, (_, answer) => reply = answer);
            pipeline.Add(deadline);
            pipeline.Drain();
        }
        reply ??= pipeline.Ask("PERSIST"u8, Name);
        CommandPipeline.Require(new RecordKey(0, key), reply);
        if (reply.Integer == 0)
            throw Failure("was deleted, evicted or replaced while it was written");
        if (_stagingName is null)
            return;
        reply = Rename(_stagingName, key);
        if (reply.ToString().StartsWith("TIMEOUT", StringComparison.Ordinal))
        {
            WaitForRename(_stagingName);
            return;
        }
        // As with any expired record, the old value stays.
        _hasExpired = IsMissing(reply) && expiresAtMs <= TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        if (!_hasExpired)
            CommandPipeline.Require(new RecordKey(0, key), reply);
    }

    /// <summary>Deletes the key if it is still unfinished.</summary>
    public void Discard()
    {
        if (_stagingName is not null || pipeline.Ask("PEXPIRETIME"u8, Name).Integer == UnfinishedMark)
            pipeline.Ask("DEL"u8, Name);
    }

    /// <summary>Gives a field that was just written its deadline.</summary>
    public void ExpireField(byte[] field, long deadlineMs)
    {
        if (Refusal is not null)
            return;
        pipeline.Begin("HPEXPIREAT"u8, Name, 4, OnWritten);
        pipeline.Add(deadlineMs);
        pipeline.Add("FIELDS"u8);
        pipeline.Add(1);
        pipeline.Add(field);
        pipeline.SendIfFull();
    }

    private static bool IsMissing(Reply reply) => reply.ToString() == "ERR no such key";

    // Returns the expiry time that the key has afterwards.
    private long Restore(ReadOnlySpan<byte> payload, bool replaces)
    {
        _error = null;
        pipeline.Begin("RESTORE"u8, Name, replaces ? 4 : 3, OnWritten);
        pipeline.Add(UnfinishedMark);
        pipeline.Add(payload);
        pipeline.Add("ABSTTL"u8);
        if (replaces)
            pipeline.Add("REPLACE"u8);
        // Asked after RESTORE, which makes a lagging node catch up with the leader.
        var expiry = pipeline.Ask("PEXPIRETIME"u8, Name);
        CommandPipeline.Require(new RecordKey(0, key), expiry);
        return expiry.Integer;
    }

    // Renaming a key to itself changes nothing, and shows whether the user has the command and the name.
    private void Stage(byte[] name)
    {
        if (Rename(name, name).ToString().StartsWith("NOPERM", StringComparison.Ordinal))
            OnUnstaged("allow the user RENAME, and keys that start with this one");
        else if (StagingRoom.FindObstacle(pipeline, key) is { } obstacle)
            OnUnstaged(obstacle);
        else
            _stagingName = name;
    }

    private Reply Rename(byte[] from, byte[] to)
    {
        Reply? reply = null;
        pipeline.Begin("RENAME"u8, from, 1, (_, answer) => reply = answer);
        pipeline.Add(to);
        pipeline.Drain(RenameTimeouts);
        return reply!;
    }

    // A leader that is busy with the RENAME looks failed to a node that has forwarded it.
    private void WaitForRename(byte[] from)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (!(Count("EXISTS"u8, from) == 0 && Count(LengthCommand, key) >= _length - ShortLived()))
        {
            if (TimeProvider.System.GetElapsedTime(startedAt) > pipeline.Timeout * RenameTimeouts)
                throw Failure("may have been replaced, but the node has not confirmed it");
            Thread.Sleep(PollInterval);
        }

        long? Count(ReadOnlySpan<byte> command, byte[] name) =>
            pipeline.Ask(command, name, RenameTimeouts) is { IsError: false } reply ? reply.Integer : null;
    }

    private void Check()
    {
        if (Refusal is not null)
            return;
        var expiry = 0L;
        pipeline.Begin("PEXPIRETIME"u8, Name, 0, (_, reply) => expiry = Accept(reply));
        var length = Accept(pipeline.Ask(LengthCommand, Name));
        if (expiry is not (0 or UnfinishedMark))
        {
            // If it has just the last chunk, that chunk created it again, and a rerun would skip it as existing.
            var isRemnant = expiry == -1 && length > 0 && length == _added;
            var isGone = expiry == -2 || (isRemnant && !pipeline.Ask("DEL"u8, Name).IsError);
            throw Failure(isGone || _stagingName is not null
                ? "was deleted or evicted while it was written"
                : "was replaced or given an expiry by another client while it was written, and may have a part of the "
                    + "imported members; delete it to import it again");
        }
        ThrowIfFailed();
        if (Refusal is null && _length + _added is { } expected
            && (length > expected || length < expected - ShortLived()))
            throw Failure($"has {length} members instead of {expected}: the leader changed, or a client wrote it");
        (_length, _added, _chunks) = (length, 0, _chunks + 1);
    }

    private void ThrowIfFailed()
    {
        if (_error is not null && Refusal is null)
            CommandPipeline.Require(new RecordKey(0, key), _error);
    }

    private FailedException Failure(string text) => new($"the key {ImportReport.Show(key)} {text}");

    // Handlers do not throw, so that the pipeline can still discard the key.
    private long Accept(Reply reply)
    {
        _error ??= reply.IsError ? reply : null;
        return reply.Kind == ReplyKind.Integer ? reply.Integer : 0;
    }

    private void OnAdded(RecordKey written, Reply reply) => _added += Accept(reply);

    private void OnWritten(RecordKey written, Reply reply)
    {
        Accept(reply);
        // Only XCLAIM answers with an array.
        if (reply is { Kind: ReplyKind.Array, Items.Count: 0 })
            report.LostPendingEntries++;
    }
}
