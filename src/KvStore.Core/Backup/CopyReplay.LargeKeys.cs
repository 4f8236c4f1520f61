using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <content>
/// Replays a large key a part at a time, as an external sort does, and moves its live members to a
/// <see cref="MemberFile"/>. The scratch replica then reads the key from there, so no writer of a type needs to know.
/// </content>
public sealed partial class CopyReplay
{
    /// <summary>A step visits about this much, so that the caller can drain its buffer.</summary>
    private const int BytesPerStep = 256 * 1024;

    private MemberFile? _spilled;

    /// <summary>Takes the members of a large key, and must be set to replay one.</summary>
    public ISpillFile? SpillFile { get; init; }

    /// <summary>The same for a large key.</summary>
    public IEnumerable<int> Steps(CopyCut cut, int range, ILargeKey key)
    {
        foreach (var cost in Load(cut, key))
            yield return cost;
        // A backup has the chunks of a string in parts, which only the walk makes.
        foreach (var cost in _spilled is { Type: not KeyType.Chunks } members ? Walk(members) : Walk(cut, range))
            yield return cost;
    }

    /// <summary>The same for a large key.</summary>
    public IEnumerable<(int Database, byte[] Key)> Keys(CopyCut cut, ILargeKey key) => KeysAfter(Load(cut, key), cut);

    private IEnumerable<int> Walk(MemberFile members)
    {
        for (var rank = 0; rank < members.Count;)
        {
            var first = rank;
            for (var bytes = 0L; bytes < BytesPerStep && rank < members.Count; rank++)
            {
                var record = members.RecordAt(rank);
                output!.Visit(record.Key, record.Entry);
                bytes += record.Key.Length + record.Value.Length;
            }
            yield return rank - first;
        }
    }

    // As in a keyspace, clients see the highest type that has a live member.
    private IEnumerable<int> Load(CopyCut cut, ILargeKey key)
    {
        var (visible, newest) = ((MemberFile?)null, VersionStamp.None);
        // The version of a string is also that of the members that it hides.
        foreach (var type in key.Types.TakeWhile(_ => visible is null or { Type: KeyType.Chunks }))
        {
            var members = new MemberFile(type, SpillFile ?? throw new InvalidOperationException("No spill file."));
            foreach (var part in key.PartsOf(type))
            {
                foreach (var cost in Load(cut, part))
                    yield return cost;
                var version = Data.NewestVersion(key.Name.Span);
                newest = version > newest ? version : newest;
                if (visible is null)
                    yield return Data.Keyspace.VisitEvenIfHidden(key.Name.Span, type, cut.NowMs, members);
            }
            members.Complete();
            visible ??= members is { Count: > 0, IsRemnant: false } ? members : null;
        }
        var needsOwnEntry = visible is null or { Type: KeyType.Chunks };
        foreach (var cost in Load(cut, needsOwnEntry ? key.WithoutMembers : []))
            yield return cost;
        if (visible is not null)
            Attach(key.Name.Span, visible, newest);
    }

    // One member stays in the keyspace, and gives the key its type, its deadline and its version.
    private void Attach(ReadOnlySpan<byte> key, MemberFile members, VersionStamp newest)
    {
        // The base of a chunked string stays too, but not the expiry entry, whose deadlines were applied already.
        var hasBase = Data.Live.TryGetOwn(key, out var own);
        var baseValue = hasBase ? own.Value.ToArray() : [];
        var baseEntry = new EntryView(own.Version, EntryKind.Value, own.ExpiresAtMs, baseValue);
        Data.Keyspace.Clear();
        if (hasBase)
            Data.Keyspace.Apply(key, baseEntry, out _, out _);
        var kept = members.RecordAt(members.IsStreamPart(0) ? members.Count - 1 : 0);
        // No more of its value is read than the score of a sorted set.
        var value = kept.Value[..Math.Min(kept.Value.Length, sizeof(double))];
        var entry = new EntryView(newest, EntryKind.Value, members.ExpiresAtMs, value);
        Data.Keyspace.Apply(ExpiringField.Split(kept.Key, out _), entry, out _, out _);
        Data.Live.Spilled = _spilled = members;
    }

    private void Detach()
    {
        if (_spilled is not null)
            SpillFile?.Dispose();
        Data.Live.Spilled = _spilled = null;
    }
}
