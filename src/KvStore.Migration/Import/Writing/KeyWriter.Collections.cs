using System.Text;
using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.Core.Storage;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <content>A small collection becomes a payload of RESTORE, and a large one an <see cref="ILargeKey"/>.</content>
internal sealed partial class KeyWriter
{
    /// <summary>A field with less than a day to live may expire while its hash is written.</summary>
    private const long LongestImportMs = 24 * 60 * 60 * 1000;

    // The collection between Begin and End.
    private (int Database, byte[] Name, long? ExpiresAtMs, CollectionKind Kind, PastUse Use) _key;
    private MemberBuffer? _members;
    private StreamBuffer? _stream;
    private ILargeKey? _large;
    private KeyPublisher? _publisher;
    private string? _skipReason;
    private bool _isLarge;
    private long _shortLived;

    private KeyPublisher Publisher => _publisher ??= _pipeline.OpenPublisher(text => OnWarning?.Invoke(text));

    private RecordKey Key => new(_key.Database, _key.Name, _key.ExpiresAtMs) { Use = _key.Use };

    /// <inheritdoc/>
    public void Begin(RecordKey key, CollectionKind kind)
    {
        _key = (_options.Database ?? key.Database, key.Name.ToArray(), key.ExpiresAtMs, kind, key.Use);
        _skipReason = ReasonToSkip(key, valueBytes: 0);
        (_isLarge, _shortLived) = (false, 0);
        _members = kind == CollectionKind.Stream ? null : new MemberBuffer(kind);
        _stream = kind == CollectionKind.Stream ? new StreamBuffer(_target) : null;
    }

    /// <inheritdoc/>
    public void Item(ReadOnlySpan<byte> value)
    {
        var max = _key.Kind == CollectionKind.String ? Math.Max(_target.ChunkBytes, 1) : int.MaxValue;
        for (; value.Length > max; value = value[max..])
            AddMember(value[..max], [], score: 0, max);
        AddMember(value, [], score: 0, value.Length);
    }

    /// <inheritdoc/>
    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0)
    {
        if (deadlineMs != 0 && deadlineMs - _options.NowMs < LongestImportMs)
            _shortLived++;
        if (deadlineMs == 0 || deadlineMs > _options.NowMs)
            AddMember(name, value, score: deadlineMs, (long)name.Length + value.Length);
        else if (_skipReason is null)
            Report.ExpiredFields++;
    }

    /// <inheritdoc/>
    public void Scored(ReadOnlySpan<byte> member, double score) =>
        AddMember(member, [], score, (long)member.Length + sizeof(double));

    /// <inheritdoc/>
    public void Entry(EntryId id, IReadOnlyList<byte[]> fields)
    {
        var bytes = fields.Sum(static field => (long)field.Length);
        if (Accepts(bytes))
            _stream!.AddEntry(id, fields, bytes);
    }

    /// <inheritdoc/>
    public void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId) =>
        _stream!.Counters = new(lastId, entriesAdded, maxDeletedId);

    /// <inheritdoc/>
    public void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead)
    {
        if (Accepts(name.Length))
            _stream!.AddGroup(name, lastDeliveredId, entriesRead);
    }

    /// <inheritdoc/>
    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs)
    {
        if (Accepts(name.Length))
            _stream!.AddConsumer(name.ToArray(), seenAtMs, activeAtMs);
    }

    /// <inheritdoc/>
    public void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries)
    {
        if (Accepts(consumer.Length))
            _stream!.AddPending(id, consumer.ToArray(), deliveredAtMs, deliveries);
    }

    /// <inheritdoc/>
    public void End()
    {
        if (_skipReason is null && _stream is { IsLarge: true })
        {
            BeginLarge(_stream.GroupsToPayload());
            if (_large is { Refusal: null })
                _stream.WriteTo(_large);
        }
        if (_skipReason is null && _large is not null)
        {
            if (_members is { Count: > 0 })
                _members.WriteTo(_large);
            _large.Commit();
            _skipReason = _large.Refusal;
        }
        if (_skipReason is not null || (!_isLarge && _members is { Count: 0 }))
        {
            Abandon(_shortLived > 0 ? SkipReason.Expired : SkipReason.Empty);
            return;
        }
        if (_isLarge)
        {
            Count(Key, skipReason: null);
            Report.RepeatedIds += _stream?.RepeatedIds ?? 0;
        }
        else
        {
            Dump(Key, _stream is null ? _members!.ToPayload() : _stream.ToPayload());
            if (!_options.Replaces)
                ReportIfUnfinished();
        }
        Close();
    }

    /// <inheritdoc/>
    public void Abandon(string reason)
    {
        _large?.Discard();
        Skip(Key, _skipReason ?? reason);
        if (_target.ExcessOf(_key.Name.Length, valueBytes: 0) is null && _pipeline.TrySelect(_options.DatabaseOf(Key)))
            ReportIfUnfinished();
        Close();
    }

    /// <summary>After a failure, deletes the collection that was being written.</summary>
    public void DiscardUnfinished()
    {
        try
        {
            _large?.Discard();
        }
        catch (NoConnectionException)
        {
            // It keeps its mark, so a rerun replaces it.
        }
    }

    private bool Accepts(long bytes)
    {
        _onProgress();
        _skipReason ??= _stream is { IsTooLarge: true }
            ? "consumer groups larger than kv.limits.value"
            : _target.ExcessOf(_key.Name.Length, bytes);
        return _skipReason is null;
    }

    private void AddMember(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, double score, long bytes)
    {
        if (!Accepts(bytes))
            return;
        _members!.Add(name, value, score);
        if (_members.Bytes <= _target.ChunkBytes)
            return;
        if (_large is not null)
            _members.WriteTo(_large);
        else if (!_isLarge && _members.Bytes <= _target.MaxPayloadBytes)
            BeginLarge(_members.ToPayload());
        else if (!_isLarge)
            BeginWithPlaceholder();
        _skipReason ??= _large?.Refusal;
        _members.Clear();
    }

    // A member near the value limit does not fit in a payload, and an empty collection cannot be restored.
    private void BeginWithPlaceholder()
    {
        var placeholder = new MemberBuffer(_key.Kind);
        placeholder.Add(Encoding.ASCII.GetBytes($"kv-import:{Guid.NewGuid():N}"), [], score: 0);
        BeginLarge(placeholder.ToPayload());
        if (_large is null)
            return;
        _members!.WriteTo(_large);
        placeholder.RemoveFrom(_large);
    }

    private void BeginLarge(ReadOnlySpan<byte> payload)
    {
        _isLarge = true;
        // An error for an earlier key must surface before this one exists.
        _pipeline.Drain();
        if (!_options.IsDryRun && Publisher.Obstacle is { } obstacle)
        {
            BeginInPlace(payload, obstacle);
            return;
        }
        // This only saves sending the key. The leader decides when it publishes.
        var expiry = _pipeline.Ask("PEXPIRETIME"u8, _key.Name);
        CommandPipeline.Require(Key, expiry);
        if (!_options.Replaces && expiry.Integer != -2 && !StagedCommands.IsUnfinished(expiry.Integer))
            _skipReason = SkipReason.Exists;
        if (_options.IsDryRun || _skipReason is not null)
            return;
        var name = new StorageKey(_options.DatabaseOf(Key), _key.Name).ToArray();
        var staged = new StagedKey(name, _options.Replaces ? PublishIf.Always : PublishIf.Absent)
        {
            DeadlineMs = _key.ExpiresAtMs ?? 0,
        };
        _large = new PublishedKey(Publisher, _pipeline, Report, _key.Name, staged)
        {
            // RPUSH writes runs itself.
            Runs = _target.MayImport
                && _key.Kind is CollectionKind.Hash or CollectionKind.Set or CollectionKind.SortedSet
                ? new(staged, Publisher.StageBytes)
                : null,
        };
        _large.Write("RESTORE"u8, ["0"u8.ToArray(), payload.ToArray(), "REPLACE"u8.ToArray()], members: 0);
    }

    private void BeginInPlace(ReadOnlySpan<byte> payload, Reply obstacle)
    {
        var key = new LargeKey(_pipeline, Report, _key.Name, _key.Kind, _key.ExpiresAtMs)
        {
            ShortLived = () => _shortLived,
        };
        _large = key;
        key.Create(payload, _options.Replaces, () => OnWarning?.Invoke(
            $"replacing {ImportReport.Show(_key.Name)} in place, so a failure loses its old value: {obstacle}"));
    }

    // A key that an earlier import left unfinished may since have shrunk or expired in the source.
    private void ReportIfUnfinished()
    {
        _pipeline.Begin("PEXPIRETIME"u8, _key.Name, 0, _onExpiry);
        _pipeline.SendIfFull();
    }

    private void OnExpiry(RecordKey key, Reply reply)
    {
        if (reply.Kind == ReplyKind.Integer && StagedCommands.IsUnfinished(reply.Integer))
            Report.AddUnfinished(key.Name);
    }

    private void Close()
    {
        _stream?.Dispose();
        (_members, _stream, _large) = (null, null, null);
    }
}
