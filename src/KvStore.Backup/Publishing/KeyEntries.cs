using System.Buffers;
using System.Text;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Backup.Publishing;

/// <summary>How the entries of a key meet its present value.</summary>
internal enum EntryUse
{
    /// <summary>They take its place.</summary>
    Replace,

    /// <summary>They overwrite members of the same name.</summary>
    Merge,

    /// <summary>They overwrite only older ones.</summary>
    MergeNewer,
}

/// <summary>The entries and deletions of one key in a backup, which become commands of <c>KVDATA IMPORT</c>.</summary>
/// <param name="name">The storage key.</param>
/// <param name="batch">Has its records, among others.</param>
/// <param name="expiredMs">Values that have expired by then are left out.</param>
internal sealed class KeyEntries(byte[] name, Records batch, long expiredMs)
{
    /// <summary>Up to this size, a hash or set keeps the order of its members, which a run would lose.</summary>
    private const int MostSingles = 512;

    /// <summary>A larger key is read from its batch again while it is sent.</summary>
    private const int MostHeldBytes = 8 << 20;

    private ArrayBufferWriter<byte>? _values;
    private List<(byte[] Name, VersionStamp Version)>? _deletions;
    private long _deadlineMs;
    private bool _hasMembers;

    public byte[] Name => name;

    /// <summary>The number of values.</summary>
    public int Count { get; private set; }

    /// <summary>About their size.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if the values are not in memory.</summary>
    public bool IsLarge => Bytes > MostHeldBytes;

    public int Deletions => _deletions?.Count ?? 0;

    /// <summary>The place of the first deletion among the commands.</summary>
    public int DeletionsAt { get; private set; }

    /// <summary>Adds a value, or a deletion of the key or of a member.</summary>
    public void Add(scoped in EntryRecord record)
    {
        if (record.Kind == RecordKind.Deleted)
        {
            (_deletions ??= []).Add((record.Key.ToArray(), record.Version));
            return;
        }
        if (RestorePlan.HasExpired(record, expiredMs))
            return;
        var size = EntryRecord.MaxSize(record.Key.Length, record.Value.Length);
        Bytes += size;
        _values = IsLarge ? null : _values ?? new(size);
        _values?.Advance(record.Write(_values.GetSpan(size), IncarnationId.None));
        _deadlineMs = Count++ > 0 && (_deadlineMs == 0 || record.ExpiresAtMs == 0)
            ? 0
            : Math.Max(_deadlineMs, record.ExpiresAtMs);
        _hasMembers |= StorageKey.NamesMember(record.Key);
    }

    /// <summary>Moves the entries into commands.</summary>
    public StagedKey Stage(PublishIf condition, EntryUse use, KeyPublisher publisher)
    {
        var key = new StagedKey(name, condition)
        {
            DeadlineMs = use == EntryUse.Replace ? _deadlineMs : null,
            SetsOwnDeadline = use == EntryUse.Replace,
        };
        // Without its condition, this could delete a key that a client has just written.
        if (use == EntryUse.Replace && _hasMembers && publisher.Obstacle is null)
            _deletions = [(name, VersionStamp.None)];
        // A key's deletion is older than its members in the backup. If forced, it must come first or it would remove
        // them. If compared, it must come last or its new version would outdate them.
        if (use != EntryUse.MergeNewer)
            AddDeletions(key, isCompared: false);
        var isBulk = Count > MostSingles && use != EntryUse.MergeNewer && publisher.Obstacle is null;
        var runs = isBulk ? new MemberRuns(key, publisher.StageBytes) : null;
        key.AddLazily(AddRest(key, runs, use == EntryUse.MergeNewer), isLarge: IsLarge);
        return key;
    }

    private static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[][] Import(byte[] name, params ReadOnlySpan<byte[]> rest) =>
        [Word("KVDATA"), Word("IMPORT"), name, .. rest];

    private static byte[][] Newer(VersionStamp version) =>
        [Word("NEWER"), Word($"{version.Clock}"), Word($"{version.Incarnation.Value}")];

    private void AddDeletions(StagedKey key, bool isCompared)
    {
        foreach (var (deleted, version) in _deletions ?? [])
            key.Add(Import(deleted, [Word("DELETED"), .. isCompared ? Newer(version) : []]));
    }

    // Yields after each block.
    private IEnumerable<bool> AddRest(StagedKey key, MemberRuns? runs, bool isCompared)
    {
        foreach (var block in IsLarge ? batch.Blocks : [_values?.WrittenMemory ?? default])
        {
            AddValues(block.Span, key, runs, isCompared);
            yield return true;
        }
        runs?.Flush();
        _values = null;
        if (!isCompared)
            yield break;
        DeletionsAt = Count;
        AddDeletions(key, isCompared);
    }

    private void AddValues(ReadOnlySpan<byte> records, StagedKey key, MemberRuns? runs, bool isCompared)
    {
        byte[] owner = [];
        while (!records.IsEmpty)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            var member = StorageKey.Parse(record.Key);
            if (IsLarge && !(IsLiveValue(record) && member.Owner.In(ref owner).SequenceEqual(name)))
                continue;
            if (runs is not null && MemberRun.Supports(member.Collection))
            {
                runs.Add(member.Collection, member.Member, record.Value, record.ExpiresAtMs);
                continue;
            }
            byte[][] entry = [record.Value.ToArray(), Word($"{record.ExpiresAtMs}")];
            key.Add(Import(record.Key.ToArray(), isCompared ? [.. entry, .. Newer(record.Version)] : entry));
        }
    }

    private bool IsLiveValue(in EntryRecord record) =>
        record.Kind != RecordKind.Deleted && !RestorePlan.HasExpired(record, expiredMs);
}
