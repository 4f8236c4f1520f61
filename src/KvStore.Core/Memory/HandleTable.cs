namespace KvStore.Core.Memory;

/// <summary>Gives pointers numbers, so that a reference to one takes 4 bytes. Numbers are reused.</summary>
internal sealed class HandleTable
{
    private readonly List<nint> _pointers = [];
    private readonly Stack<int> _free = [];

    /// <summary>One more than the highest number that was given out.</summary>
    public int Length => _pointers.Count;

    /// <summary>The pointer with a number; 0 if the number is free.</summary>
    public nint this[int handle] => _pointers[handle];

    public int Add(nint pointer)
    {
        if (_free.TryPop(out var handle))
        {
            _pointers[handle] = pointer;
            return handle;
        }
        _pointers.Add(pointer);
        return _pointers.Count - 1;
    }

    public void Remove(int handle)
    {
        _pointers[handle] = 0;
        _free.Push(handle);
    }

    public void Clear()
    {
        _pointers.Clear();
        _pointers.TrimExcess();
        _free.Clear();
        _free.TrimExcess();
    }
}
