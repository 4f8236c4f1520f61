using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Commands.Execution.Slices;

/// <summary>
/// Consecutive members of a list or stream that are deleted from one end. The bounds are names and not ranks, so they
/// stay valid when the collection changes.
/// </summary>
internal sealed class MemberRange(in MemberList members, int first, int count, bool isDescending = false)
{
    private byte[] _from = count == 0 ? [] : members.NameAt(first).ToArray();
    private byte[] _before = count == 0 ? [] : [.. members.NameAt(first + count - 1), 0];

    public bool IsDone { get; private set; } = count == 0;

    /// <summary>Takes up to so many members and returns how many. Those written after a clock stay.</summary>
    public int Delete(ICollections collections, ReadOnlySpan<byte> key, int max, ulong upToClock)
    {
        if (IsDone || max == 0)
            return 0;
        var all = collections.Members(key);
        var (start, end) = (all.LowerBound(_from), all.LowerBound(_before));
        IsDone = end - start <= max;
        if (!IsDone && isDescending)
            _before = all.NameAt(start = end - max).ToArray();
        else if (!IsDone)
            _from = all.NameAt(end = start + max).ToArray();
        using var names = collections.NewBatch(EntryKind.Deleted);
        names.AddRange(all.Forward(start, end - start), upToClock);
        collections.Write(key, names);
        return end - start;
    }
}
