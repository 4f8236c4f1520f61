namespace KvStore.Core.Replication.Context;

/// <summary>
/// What must outlive the process: collected as it happens, and written at the next flush before what promises it.
/// </summary>
internal sealed class LogQueue(ReplicaContext context)
{
    private readonly List<LogItem> _unwritten = [];

    public bool HasUnwritten => _unwritten.Count > 0;

    /// <summary>Has the item written with the next flush, behind those that came before.</summary>
    public void Persist(LogItem item)
    {
        if (context.Settings.Durable)
            _unwritten.Add(item);
    }

    /// <summary>Has the item written in this turn, behind those that wait.</summary>
    public void PersistNow(LogItem item)
    {
        Flush();
        if (context.Settings.Durable)
            context.Outbox.Persist(item);
    }

    public void Flush()
    {
        foreach (var item in _unwritten)
            context.Outbox.Persist(item);
        _unwritten.Clear();
    }
}
