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
internal sealed class KeyEntries(byte[] name)
{
    /// <summary>Up to this size, a hash or set keeps the order of its members, which a run would lose.</summary>
    private const int MostSingles = 512;

    /// <summary>A key may exceed the largest array.</summary>
    private const int BlockBytes = 1024 * 1024;

    private readonly List<ArrayBufferWriter<byte>> _blocks = [];
    private List<(byte[] Name, VersionStamp Version)>? _deletions;
    private long _deadlineMs;
    private bool _hasMembers;

    public byte[] Name => name;

    /// <summary>The number of values.</summary>
    public int Count { get; private set; }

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
        var size = EntryRecord.MaxSize(record.Key.Length, record.Value.Length);
        if (_blocks is [] or [.., { WrittenCount: >= BlockBytes }])
            _blocks.Add(new(size));
        _blocks[^1].Advance(record.Write(_blocks[^1].GetSpan(size), IncarnationId.None));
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
        AddValues(key, isBulk ? new MemberRuns(key, publisher.StageBytes) : null, use == EntryUse.MergeNewer);
        if (use == EntryUse.MergeNewer)
        {
            DeletionsAt = Count;
            AddDeletions(key, isCompared: true);
        }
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

    private void AddValues(StagedKey key, MemberRuns? runs, bool isCompared)
    {
        foreach (var block in _blocks)
        {
            for (var rest = block.WrittenSpan; !rest.IsEmpty;)
            {
                var record = EntryRecord.Read(ref rest, IncarnationId.None);
                if (runs is not null && StorageKey.Parse(record.Key) is var member
                    && MemberRun.Supports(member.Collection))
                {
                    runs.Add(member.Collection, member.Member, record.Value, record.ExpiresAtMs);
                    continue;
                }
                byte[][] entry = [record.Value.ToArray(), Word($"{record.ExpiresAtMs}")];
                key.Add(Import(record.Key.ToArray(), isCompared ? [.. entry, .. Newer(record.Version)] : entry));
            }
        }
        runs?.Flush();
        _blocks.Clear();
    }
}
