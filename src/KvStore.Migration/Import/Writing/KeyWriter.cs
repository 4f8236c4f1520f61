using KvStore.Backup;
using KvStore.Client;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>How <c>kv import</c> writes.</summary>
/// <param name="Replaces">Whether existing keys are overwritten.</param>
/// <param name="IsDryRun">Whether keys are only counted.</param>
/// <param name="Database">The database for all keys; null to keep each key's own.</param>
/// <param name="NowMs">The node's time when the import started.</param>
internal sealed record WriteOptions(bool Replaces, bool IsDryRun, int? Database, long NowMs)
{
    /// <summary>Renumbers the source's databases.</summary>
    public Func<int, int> PlaceOf { get; init; } = static database => database;

    public int DatabaseOf(RecordKey key) => Database ?? PlaceOf(key.Database);
}

/// <summary>
/// Writes records to a node, and counts them when it has answered. Each key appears with one command (SET or
/// RESTORE), and that command also decides whether the key exists, so another client's key is not overwritten.
/// </summary>
internal sealed partial class KeyWriter : IRecordSink, IDisposable
{
    private readonly CommandPipeline _pipeline;
    private readonly ImportTarget _target;
    private readonly WriteOptions _options;
    private readonly Action _onProgress;
    private readonly ReplyHandler _onWritten;
    private readonly ReplyHandler _onProbed;
    private readonly ReplyHandler _onExpiry;

    // Otherwise the node itself reports a repeated key as existing.
    private readonly DuplicateCounter? _duplicates;

    public KeyWriter(CommandPipeline pipeline, ImportTarget target, WriteOptions options, Action onProgress)
    {
        (_pipeline, _target, _options, _onProgress) = (pipeline, target, options, onProgress);
        (_onWritten, _onProbed, _onExpiry) = (OnWritten, OnProbed, OnExpiry);
        _duplicates = options.Replaces || options.IsDryRun ? new DuplicateCounter() : null;
    }

    public ImportReport Report { get; } = new();

    public Action<string>? OnWarning { get; init; }

    /// <inheritdoc/>
    public int MaxValueBytes => _target.MaxValueBytes;

    /// <inheritdoc/>
    public void String(RecordKey key, ReadOnlySpan<byte> value)
    {
        // Unlike SET, RESTORE and APPEND store no long runs of zeros.
        var isSparse = _target.MayRestore && value.Length <= MaxValueBytes && Chunks.IsSparse(value);
        var isLong = value.Length > MaxValueBytes || ExceedsAdvice(value.Length);
        var needsRestore = isSparse || (_target.MayRestore && key.Use.IsKnown);
        if (needsRestore && !isLong && DumpPayload.OfString(value) is var payload
            && payload.Length <= _target.MaxPayloadBytes)
        {
            Dump(key, payload);
            return;
        }
        if ((isSparse || isLong) && value.Length <= ((IRecordSink)this).MaxStringBytes)
        {
            Begin(key, CollectionKind.String);
            Item(value);
            End();
            return;
        }
        if (!ShouldWrite(key, value.Length))
            return;
        _pipeline.Begin("SET"u8, key.Name, (key.ExpiresAtMs is null ? 1 : 3) + (_options.Replaces ? 0 : 1), _onWritten);
        _pipeline.Add(value);
        if (key.ExpiresAtMs is { } deadline)
        {
            _pipeline.Add("PXAT"u8);
            _pipeline.Add(deadline);
        }
        if (!_options.Replaces)
            _pipeline.Add("NX"u8);
        _pipeline.SendIfFull();
    }

    /// <inheritdoc/>
    public void Dump(RecordKey key, ReadOnlySpan<byte> payload)
    {
        if (!ShouldWrite(key, payload.Length))
            return;
        _pipeline.Begin("RESTORE"u8, key.Name, (key.Use.IsKnown ? 5 : 3) + (_options.Replaces ? 1 : 0), _onWritten);
        _pipeline.Add(key.ExpiresAtMs ?? 0);
        _pipeline.Add(payload);
        _pipeline.Add("ABSTTL"u8);
        if ((key.Use.Frequency ?? key.Use.IdleSeconds) is { } number)
        {
            _pipeline.Add(key.Use.Frequency is null ? "IDLETIME"u8 : "FREQ"u8);
            _pipeline.Add(number);
        }
        if (_options.Replaces)
            _pipeline.Add("REPLACE"u8);
        _pipeline.SendIfFull();
    }

    /// <inheritdoc/>
    public void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code)
    {
        if (_options.IsDryRun)
        {
            Report.Libraries++;
            return;
        }
        var shown = name.ToArray();
        _pipeline.Begin("FUNCTION"u8, "LOAD"u8, _options.Replaces ? 2 : 1, (_, reply) => OnLoaded(shown, reply));
        if (_options.Replaces)
            _pipeline.Add("REPLACE"u8);
        _pipeline.Add(code);
        _pipeline.SendIfFull();
    }

    /// <inheritdoc/>
    public void Skip(RecordKey key, string reason)
    {
        _onProgress();
        Report.Skip(key.Name, reason);
    }

    /// <summary>Waits for the last replies, and completes the report.</summary>
    public void Finish()
    {
        _pipeline.Drain();
        Report.Revoke(_duplicates?.Count() ?? 0, _options.Replaces ? SkipReason.Superseded : SkipReason.Exists);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _duplicates?.Dispose();
        _stream?.Dispose();
    }

    // A node with little memory refuses a request that its limits would allow.
    private bool ExceedsAdvice(int valueBytes)
    {
        if (valueBytes <= _target.ChunkBytes || !_target.MayRestore || _options.IsDryRun)
            return false;
        if (_publisher is null)
            _pipeline.Drain();
        return Publisher.Obstacle is null && valueBytes > Publisher.StageBytes;
    }

    // Also selects the key's database.
    private string? ReasonToSkip(RecordKey key, int valueBytes) =>
        key.ExpiresAtMs <= _options.NowMs ? SkipReason.Expired
            : _target.ExcessOf(key.Name.Length, valueBytes)
            ?? (_pipeline.TrySelect(_options.DatabaseOf(key)) ? null : SkipReason.NoDatabase);

    // False if the key is skipped, or only counted by a dry run.
    private bool ShouldWrite(RecordKey key, int valueBytes)
    {
        _onProgress();
        if (ReasonToSkip(key, valueBytes) is { } reason)
        {
            Report.Skip(key.Name, reason);
            return false;
        }
        if (!_options.IsDryRun)
            return true;
        _pipeline.Begin("EXISTS"u8, key.Name, 0, _onProbed);
        _pipeline.SendIfFull();
        return false;
    }

    private void OnWritten(RecordKey key, Reply reply)
    {
        var reason = reply.Kind == ReplyKind.Null ? SkipReason.Exists : ImportTarget.SkipReasonOf(reply);
        if (reason is null)
            CommandPipeline.Require(key, reply);
        Count(key, reason);
    }

    private void OnLoaded(byte[] library, Reply reply)
    {
        if (reply.IsError)
            Report.Skip(library, LibraryReplies.SaysExists(reply) ? SkipReason.Exists : $"function library ({reply})");
        else
            Report.Libraries++;
    }

    private void OnProbed(RecordKey key, Reply reply)
    {
        CommandPipeline.Require(key, reply);
        Count(key, reply.Integer == 0 || _options.Replaces ? null : SkipReason.Exists);
    }

    private void Count(RecordKey key, string? skipReason)
    {
        if (skipReason is not null)
        {
            Report.Skip(key.Name, skipReason);
            return;
        }
        Report.Imported++;
        _duplicates?.Add(key);
    }
}
