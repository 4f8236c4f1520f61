using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>
/// A large collection that is written in place, in chunks, for a server or user without <c>KVDATA PUBLISH</c>. Until
/// it is complete, its expiry time is <see cref="UnfinishedMark"/>.
/// </summary>
internal sealed class LargeKey(
    CommandPipeline pipeline, ImportReport report, byte[] key, CollectionKind kind, long? expiresAtMs) : ILargeKey
{
    /// <inheritdoc cref="StagedCommands.UnfinishedMs"/>
    public const long UnfinishedMark = StagedCommands.UnfinishedMs;

    /// <summary>A stream takes a command for each entry, and is checked after this many.</summary>
    private const int EntriesPerCheck = 1024;

    // The length at the last check, and the members that were added since.
    private long? _length;
    private long _added;
    private Reply? _error;

    /// <inheritdoc/>
    public string? Refusal => _error is null ? null : ImportTarget.SkipReasonOf(_error);

    /// <summary>Counts the fields that may have expired since they were written.</summary>
    public required Func<long> ShortLived { get; init; }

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
    public void Create(ReadOnlySpan<byte> payload, bool replaces, Action onReplacing)
    {
        var isUnfinished = StagedCommands.IsUnfinished(Restore(payload, replaces: false));
        if (Refusal == SkipReason.Exists && (replaces || isUnfinished))
        {
            if (!isUnfinished)
                onReplacing();
            Restore(payload, replaces: true);
        }
        ThrowIfFailed();
    }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members)
    {
        var isDeadline = command.SequenceEqual("HPEXPIREAT"u8);
        if (!isDeadline && (kind != CollectionKind.Stream || _length is null || _added >= EntriesPerCheck))
            Check();
        if (Refusal is not null)
            return;
        // A source may repeat a name, so only the replies tell how much a hash or a set grows.
        var isCounted = members <= 0 || kind is CollectionKind.List or CollectionKind.Stream or CollectionKind.String;
        _added += isCounted ? members : 0;
        pipeline.Begin(command, key, words.Count, isCounted ? OnWritten : OnAdded);
        foreach (var word in words)
            pipeline.Add(word);
        pipeline.SendIfFull();
    }

    /// <inheritdoc/>
    public void Commit()
    {
        Check();
        if (Refusal is not null)
            return;
        Reply? reply = null;
        if (expiresAtMs is { } deadline)
        {
            pipeline.Begin("PEXPIREAT"u8, key, 1, (_, answer) => reply = answer);
            pipeline.Add(deadline);
            pipeline.Drain();
        }
        reply ??= pipeline.Ask("PERSIST"u8, key);
        CommandPipeline.Require(new RecordKey(0, key), reply);
        if (reply.Integer == 0)
            throw Failure("was deleted, evicted or replaced while it was written");
    }

    /// <inheritdoc/>
    public void Discard()
    {
        if (pipeline.Ask("PEXPIRETIME"u8, key).Integer == UnfinishedMark)
            pipeline.Ask("DEL"u8, key);
    }

    // Returns the expiry time that the key has afterwards.
    private long Restore(ReadOnlySpan<byte> payload, bool replaces)
    {
        _error = null;
        pipeline.Begin("RESTORE"u8, key, replaces ? 4 : 3, OnWritten);
        pipeline.Add(UnfinishedMark);
        pipeline.Add(payload);
        pipeline.Add("ABSTTL"u8);
        if (replaces)
            pipeline.Add("REPLACE"u8);
        // Asked after RESTORE, which makes a lagging node catch up with the leader.
        var expiry = pipeline.Ask("PEXPIRETIME"u8, key);
        CommandPipeline.Require(new RecordKey(0, key), expiry);
        return expiry.Integer;
    }

    private void Check()
    {
        if (Refusal is not null)
            return;
        var expiry = 0L;
        pipeline.Begin("PEXPIRETIME"u8, key, 0, (_, reply) => expiry = Accept(reply));
        var length = Accept(pipeline.Ask(LengthCommand, key));
        if (expiry is not (0 or UnfinishedMark))
        {
            // If it has just the last chunk, that chunk created it again, and a rerun would skip it as existing.
            var isRemnant = expiry == -1 && length > 0 && length == _added;
            var isGone = expiry == -2 || (isRemnant && !pipeline.Ask("DEL"u8, key).IsError);
            throw Failure(isGone
                ? "was deleted or evicted while it was written"
                : "was replaced or given an expiry by another client while it was written, and may have a part of the "
                    + "imported members; delete it to import it again");
        }
        ThrowIfFailed();
        if (Refusal is null && _length + _added is { } expected
            && (length > expected || length < expected - ShortLived()))
            throw Failure($"has {length} members instead of {expected}: the leader changed, or a client wrote it");
        (_length, _added) = (length, 0);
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
