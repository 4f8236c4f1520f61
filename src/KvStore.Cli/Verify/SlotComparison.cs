namespace KvStore.Cli.Verify;

/// <summary>
/// Compares nodes by several looks, because they go on taking writes and collect the same tombstones seconds apart. A
/// slot that was the same everywhere once is the same. The others are judged when none of them has settled for a while.
/// </summary>
internal sealed class SlotComparison
{
    /// <summary>Stands for the floor, which belongs to no slot.</summary>
    public const int FlushVersion = -1;

    /// <summary>Five seconds, in which each node collects several times.</summary>
    private const int MaxLooksWithoutProgress = 10;

    /// <summary>A minute. Under heavy writes, a few slots may settle with every look.</summary>
    private const int MaxLooks = 120;

    private IReadOnlyDictionary<int, string[]> _last = new Dictionary<int, string[]>();
    private HashSet<int>? _open;
    private int[] _unchanged = [];
    private int _looks;
    private int _lastProgress;

    /// <summary>The slots that were never the same, and were not written between the last two looks, in order.</summary>
    public IReadOnlyList<int> Differing => HasStalled ? _unchanged : [];

    /// <summary>True when every slot was seen to be the same.</summary>
    public bool IsIdentical => _open?.Count == 0;

    /// <summary>True when another look is not worth its time.</summary>
    public bool IsOver => IsIdentical || HasStalled || _looks >= MaxLooks;

    /// <summary>How many slots were not seen to be the same yet.</summary>
    public int Open => _open?.Count ?? 0;

    private bool HasStalled => _looks - _lastProgress >= MaxLooksWithoutProgress;

    /// <summary>Takes in a look: of each slot whose digests are not all the same, the digest on each node.</summary>
    public void Add(IReadOnlyDictionary<int, string[]> unequal)
    {
        _looks++;
        _open ??= [.. unequal.Keys];
        if (_open.RemoveWhere(slot => !unequal.ContainsKey(slot)) > 0)
            _lastProgress = _looks;
        bool IsUnchanged(int slot) => _last.TryGetValue(slot, out var before) && before.SequenceEqual(unequal[slot]);
        _unchanged = [.. _open.Where(IsUnchanged).Order()];
        _last = unequal;
    }
}
