using KvStore.Cli.Import.Records;

namespace KvStore.Cli.Import.Writing;

/// <content>Collections: a small one becomes a payload of RESTORE, and a large one a <see cref="StagedKey"/>.</content>
internal sealed partial class KeyWriter
{
    // The collection between Begin and End.
    private (int Database, byte[] Name, long? ExpiresAtMs) _key;
    private MemberBuffer? _members;
    private StreamBuffer? _stream;
    private StagedKey? _staged;
    private string? _skipReason;
    private bool _isLarge;

    private RecordKey Key => new(_key.Database, _key.Name, _key.ExpiresAtMs);

    /// <inheritdoc/>
    public void Begin(RecordKey key, CollectionKind kind)
    {
        _key = (_options.Database ?? key.Database, key.Name.ToArray(), key.ExpiresAtMs);
        _skipReason = ReasonToSkip(key, valueBytes: 0);
        _isLarge = false;
        _members = kind == CollectionKind.Stream ? null : new MemberBuffer(kind);
        _stream = kind == CollectionKind.Stream ? new StreamBuffer(_target) : null;
    }

    /// <inheritdoc/>
    public void Item(ReadOnlySpan<byte> value) => AddMember(value, [], score: 0, value.Length);

    /// <inheritdoc/>
    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        AddMember(name, value, score: 0, (long)name.Length + value.Length);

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
    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs)
    {
        if (Accepts(name.Length))
            _stream!.AddConsumer(name.ToArray(), seenAtMs);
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
        if (_skipReason is not null || (!_isLarge && _members is { Count: 0 }))
        {
            Abandon(SkipReason.Empty);
            return;
        }
        if (_stream is { IsLarge: true })
            Stage();
        if (!_isLarge)
        {
            Dump(Key, _stream is null ? _members!.ToPayload() : _stream.ToPayload());
        }
        else if (_options.IsDryRun)
        {
            ShouldWrite(Key, valueBytes: 0);
        }
        else if (_staged is null)
        {
            Skip(Key, SkipReason.Exists);
        }
        else
        {
            _stream?.WriteTo(_staged);
            if (_members is { Count: > 0 })
                _members.WriteTo(_staged);
            Count(Key, _staged.Commit(_key.ExpiresAtMs, _options.Replaces));
        }
        Close();
    }

    /// <inheritdoc/>
    public void Abandon(string reason)
    {
        _staged?.Discard();
        Skip(Key, _skipReason ?? reason);
        Close();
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
        Stage();
        if (_staged is not null)
            _members.WriteTo(_staged);
        _members.Clear();
    }

    // Asking first saves building a copy that RENAMENX would refuse.
    private void Stage()
    {
        if (_isLarge)
            return;
        _isLarge = true;
        if (!_options.IsDryRun && (_options.Replaces || _pipeline.Ask("EXISTS"u8, _key.Name).Integer == 0))
            _staged = new StagedKey(_pipeline, Report, _key.Name);
    }

    private void Close()
    {
        _stream?.Dispose();
        (_members, _stream, _staged) = (null, null, null);
    }
}
