using KvStore.Core.Binary;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Returning;

/// <summary>Encoded <see cref="HeldWrite"/>s in pages, each of which is one item of the log.</summary>
/// <param name="source">Has the values of the stubs among the writes that are added.</param>
internal sealed class HeldPages(IHeldValues? source = null)
{
    private const int PageBytes = 64 * 1024;

    /// <summary>A shorter value would gain little from a stub, and cost a read.</summary>
    public const int LeastStubbedBytes = 64;

    private readonly List<(ReadOnlyMemory<byte> Writes, IHeldValues? Source)> _pages = [];
    private ByteWriter? _open;

    /// <summary>The size of the closed pages, with their values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Their size in memory, with stubs in place of values.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The number of closed pages.</summary>
    public int Count => _pages.Count;

    /// <summary>True if some pages are only on disk.</summary>
    public bool IsCold { get; private set; }

    /// <summary>True while the last cold page waits to be written.</summary>
    public bool AwaitsLog => _pages is [.., { Source: LoggedPage { Block.IsLogged: false } }];

    /// <summary>The writes of the closed pages, some of them with stubs. This reads no disk.</summary>
    public IEnumerable<HeldWrite> Writes => Placed.Select(static each => each.Write);

    /// <summary>The same, each with the place at which the indexer finds it.</summary>
    public IEnumerable<(long Place, HeldWrite Write)> Placed
    {
        get
        {
            for (var page = 0; page < _pages.Count; page++)
            {
                var (writes, values) = _pages[page];
                for (var rest = writes; !rest.IsEmpty;)
                    yield return (((long)page << 32) + writes.Length - rest.Length, HeldWrite.Read(ref rest, values));
            }
        }
    }

    /// <summary>The pages as they are logged. A cold one is read when its turn comes, which may fail.</summary>
    public IEnumerable<LogItem> Items => _pages.Select(static LogItem (page, index) =>
        new HeldWritesItem(index, page.Source is LoggedPage logged ? logged.Block.Read() : page.Writes));

    public HeldWrite this[long place]
    {
        get
        {
            var (writes, values) = _pages[(int)(place >> 32)];
            writes = writes[(int)place..];
            return HeldWrite.Read(ref writes, values);
        }
    }

    /// <summary>Loads the values of writes into pages that stay in memory.</summary>
    public static HeldPages Load(IEnumerable<HeldWrite> writes)
    {
        var pages = new HeldPages();
        foreach (var write in writes)
            pages.Add(write.Load());
        return pages.Close();
    }

    /// <summary>Whether a page of so many bytes is complete.</summary>
    public static bool IsFull(ByteWriter page) => page.Length >= PageBytes * 7 / 8;

    public void Add(in HeldWrite write)
    {
        write.WriteTo(_open ??= new(PageBytes));
        if (IsFull(_open))
            Close();
    }

    /// <summary>Ends the page to which writes were added.</summary>
    public HeldPages Close()
    {
        if (_open is not null)
            AddPage(_open.ToArray(), source);
        Bytes += _open?.Length ?? 0;
        _open = null;
        return this;
    }

    /// <summary>Adds a whole page that is logged. Beyond the first step, only its outline stays in memory.</summary>
    public void AddLogged(ReadOnlyMemory<byte> page, HeldStorage? storage)
    {
        Bytes += page.Length;
        if (storage is not { Blocks.IsOpen: true } || Bytes <= storage.StepBytes)
        {
            AddPage(page, values: null);
            return;
        }
        var logged = new LoggedPage(storage.Blocks.Add(page));
        var leastBytes = Math.Min(storage.LeastColdBytes, LeastStubbedBytes);
        var outline = new ByteWriter(Math.Min(page.Length, PageBytes));
        for (var rest = page; !rest.IsEmpty;)
        {
            var write = HeldWrite.Read(ref rest, source: null);
            // The value ends the write.
            var offset = page.Length - rest.Length - write.Length;
            if (write.Length >= leastBytes)
                write = write.WithStub(logged, new(ContentHash.OfValue(write.Value.Span), write.Length, offset));
            write.WriteTo(outline);
        }
        AddPage(outline.ToArray(), logged);
        IsCold = true;
    }

    private void AddPage(ReadOnlyMemory<byte> writes, IHeldValues? values)
    {
        _pages.Add((writes, values));
        MemoryBytes += writes.Length;
    }

    private sealed class LoggedPage(ColdBlock block) : IHeldValues
    {
        public ColdBlock Block => block;

        public HeldWrite Load(in HeldWrite write) =>
            write.WithValue(block.Read(write.Stub.Offset, write.Stub.Length, write.Stub.Hash));
    }
}

/// <summary>Decides which held writes leave memory. None do without a data folder.</summary>
internal sealed class HeldStorage(ReplicaContext context, ColdTier tier)
{
    /// <summary>A few milliseconds of reading and logging.</summary>
    private const int MaxStepBytes = 4 << 20;

    /// <summary>The values of a step, however few the setting allows in memory.</summary>
    private const int LeastStepValues = 64;

    /// <summary>So much is logged at a time, and so much of a return stays in memory.</summary>
    public long StepBytes => tier.IsOpen
        ? Math.Min(Math.Max(tier.LimitBytes, (long)LeastStepValues * LeastColdBytes), MaxStepBytes)
        : MaxStepBytes;

    public int LeastColdBytes => context.Settings.LeastColdBytes;

    public ColdBlocks Blocks => tier.Blocks;
}
