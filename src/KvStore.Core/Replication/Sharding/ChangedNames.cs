using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>The names in a region whose entries have changed, each once, oldest first.</summary>
internal sealed class ChangedNames(KeyRegion region, PinTable pins) : IChangeListener
{
    /// <summary>A donor that is this far behind its clients' writes gives the move up.</summary>
    private const long MaxBytes = 128L * 1024 * 1024;

    private const int OverheadBytes = 64;

    private readonly HashSet<byte[]> _known = new(BytesComparer.Instance);
    private readonly Queue<byte[]> _order = new();
    private long _bytes;

    public int Count => _order.Count;

    /// <summary>Why the changes are no longer all known; null while they are.</summary>
    public string? Loss { get; private set; }

    public void OnChange(in Change change)
    {
        if (change.Kind == ChangeKind.Written)
            Add(change.Name);
        else if (change.Kind == ChangeKind.Flushed)
            Lose("the donor was flushed");
    }

    public void Add(ReadOnlySpan<byte> name)
    {
        if (Loss is not null
            || !region.Contains(pins.PlaceOf(name))
            || _known.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(name))
            return;
        var copy = name.ToArray();
        _known.Add(copy);
        _order.Enqueue(copy);
        _bytes += copy.Length + OverheadBytes;
        if (_bytes > MaxBytes)
            Lose("the keys change faster than they can be copied");
    }

    public byte[] Take()
    {
        var name = _order.Dequeue();
        _known.Remove(name);
        _bytes -= name.Length + OverheadBytes;
        return name;
    }

    public void Lose(string why)
    {
        Loss = why;
        _known.Clear();
        _order.Clear();
    }
}
