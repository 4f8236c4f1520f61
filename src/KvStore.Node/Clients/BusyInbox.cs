namespace KvStore.Node.Clients;

/// <summary>
/// Takes the batches of connections while a long script keeps the store from reading its mailbox. Each connection has
/// one batch, which bounds it. Thread-safe.
/// </summary>
internal sealed class BusyInbox
{
    private readonly Lock _gate = new();
    private readonly List<ClientBatch> _batches = [];
    private volatile bool _isOpen;

    public void Open() => _isOpen = true;

    /// <summary>False if the batch must go to the mailbox.</summary>
    public bool TryAdd(ClientBatch batch)
    {
        if (!_isOpen)
            return false;
        lock (_gate)
        {
            if (!_isOpen)
                return false;
            _batches.Add(batch);
            return true;
        }
    }

    /// <summary>Removes all batches.</summary>
    public ClientBatch[] Take()
    {
        lock (_gate)
        {
            var taken = _batches.ToArray();
            _batches.Clear();
            return taken;
        }
    }

    /// <summary>Accepts no more batches, and returns those that are left.</summary>
    public ClientBatch[] Close()
    {
        _isOpen = false;
        return Take();
    }
}
