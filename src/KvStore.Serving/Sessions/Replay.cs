using System.Runtime.InteropServices;

namespace KvStore.Serving.Sessions;

/// <summary>The commands that a client sends again after it has resumed, and what its groups know of them.</summary>
/// <param name="first">The number of the first.</param>
/// <param name="count">How many there are.</param>
internal sealed class Replay(long first, long count)
{
    private readonly Dictionary<long, (KeptAs Kind, byte[] Bytes)> _replies = [];
    private readonly Dictionary<long, List<byte[]>> _parts = [];
    private long _lostEnd;

    /// <summary>The number after the last.</summary>
    public long End => first + count;

    /// <summary>No command from this one on has a receipt.</summary>
    public long KeptEnd { get => Math.Max(field, first); private set; }

    /// <summary>True if every group that may have run them has its last receipt.</summary>
    public required bool IsComplete { get; init; }

    /// <summary>Otherwise: the groups that have it, and a slot map under which no other has run their keys.</summary>
    public (IReadOnlySet<string> Groups, long Epoch)? Known { get; init; }

    /// <summary>Whether a command without an entry may have run.</summary>
    /// <param name="owner">The group of its keys; null if there is no single one.</param>
    /// <param name="epoch">Of the slot map.</param>
    public bool MayHide(string? owner, long epoch)
    {
        if (IsComplete)
            return false;
        if (owner is null || Known is not var (groups, since))
            return true;
        return since != epoch || !groups.Contains(owner);
    }

    /// <summary>Adds a group's receipts.</summary>
    /// <param name="entries">Those of a <see cref="ReplyJournal"/>.</param>
    /// <param name="lostEnd">The entries of commands before this one may be missing.</param>
    /// <param name="end">The group has none from this one on.</param>
    public void Add(ReadOnlySpan<byte> entries, long lostEnd, long end)
    {
        (_lostEnd, KeptEnd) = (Math.Max(_lostEnd, lostEnd), Math.Max(KeptEnd, end));
        HashSet<long> unfinished = [];
        while (!entries.IsEmpty)
        {
            var kind = ReplyJournal.Read(ref entries, out var number, out var bytes);
            if (number < first)
                continue;
            if (kind == KeptAs.LostUpTo)
                _lostEnd = Math.Max(_lostEnd, number + 1);
            else if (kind == KeptAs.Lost)
                unfinished.Add(number);
            else if (kind != KeptAs.Part)
                _replies[number] = (kind, bytes.ToArray());
            else
                (CollectionsMarshal.GetValueRefOrAddDefault(_parts, number, out _) ??= []).Add(bytes.ToArray());
            if (kind == KeptAs.Part)
                unfinished.Remove(number);
        }
        foreach (var number in unfinished)
            _replies.TryAdd(number, (KeptAs.Lost, []));
    }

    /// <summary>The entry of a command; null if it has none.</summary>
    public KeptAs? Read(long number, out ReadOnlySpan<byte> bytes)
    {
        var isKept = _replies.TryGetValue(number, out var kept);
        bytes = kept.Bytes;
        if (isKept)
            return kept.Kind;
        if (number < _lostEnd)
            return KeptAs.Lost;
        return _parts.ContainsKey(number) ? KeptAs.Part : null;
    }

    /// <summary>The entries of a command's parts.</summary>
    public List<byte[]> PartsOf(long number) => _parts[number];
}
