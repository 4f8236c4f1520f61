using KvStore.Core.Binary;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Copies writes with their values into the log, a step at a time and no faster than the log takes them. The pages
/// count only if their <see cref="ReturnItem"/> follows them before any other, and before a snapshot begins.
/// </summary>
internal sealed class HeldCopy(ReplicaId id, IEnumerator<HeldWrite> writes, Outbox outbox, HeldStorage storage)
{
    private readonly ByteWriter _page = new();
    private bool _hasNext = writes.MoveNext();

    /// <summary>The return.</summary>
    public ReplicaId Id => id;

    public HeldPages Pages { get; } = new();

    /// <summary>The last failed read; null if there was none.</summary>
    public string? Failure { get; private set; }

    /// <summary>Logs the next pages; true after the last. A value that can't be read is tried again.</summary>
    public bool Step()
    {
        if (Pages.AwaitsLog)
            return false;
        for (var bytes = 0L; _hasNext && bytes <= storage.StepBytes; _hasNext = writes.MoveNext())
        {
            if (TryLoad(writes.Current) is not { } write)
                break;
            var before = _page.Length;
            write.WriteTo(_page);
            bytes += _page.Length - before;
            if (HeldPages.IsFull(_page))
                LogPage();
        }
        if (_page.Length > 0)
            LogPage();
        return !_hasNext;
    }

    private HeldWrite? TryLoad(in HeldWrite write)
    {
        try
        {
            return write.Load();
        }
        catch (UnreadableValueException error)
        {
            Failure = error.WithoutKey;
            return null;
        }
    }

    private void LogPage()
    {
        var page = _page.Bytes.ToArray();
        _page.CutTo(0);
        outbox.Persist(new HeldWritesItem(Pages.Count, page));
        Pages.AddLogged(page, storage);
    }
}
