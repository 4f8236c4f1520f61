namespace KvStore.Serving.Views.Statistics;

/// <summary>One command that took long, as SLOWLOG GET answers it.</summary>
/// <param name="Id">Counts the entries since the start: 0, 1, 2, ….</param>
/// <param name="UnixSeconds">When it was executed.</param>
/// <param name="Amount">The microseconds that it took, or its bytes in a log of large commands.</param>
/// <param name="Arguments">The command with its arguments, long ones cut.</param>
/// <param name="ClientAddress">Who sent it, <c>ip:port</c>.</param>
/// <param name="ClientName">The name that the client had given itself.</param>
internal sealed record SlowLogEntry(
    long Id,
    long UnixSeconds,
    long Amount,
    IReadOnlyList<byte[]> Arguments,
    string ClientAddress,
    string ClientName);

/// <summary>The last commands that took long, or were large. Used on the store's turn.</summary>
internal sealed class SlowLog
{
    /// <summary>
    /// Below this threshold every call is timed. Above it only those that may take so long by what they do: a command
    /// in constant time that takes a millisecond was interrupted, and to read the clock for each of them costs a tenth
    /// of the throughput.
    /// </summary>
    private const long TimesAllBelow = 1000;

    private readonly LinkedList<SlowLogEntry> _entries = [];
    private long _nextId;

    /// <summary>
    /// Commands that take as many microseconds, or bytes, are kept; negative for none.
    /// </summary>
    public long Threshold
    {
        get;
        set
        {
            field = value;
            ThresholdChanged?.Invoke();
        }
    } = 10_000;

    /// <summary>Called when the threshold has changed: other calls may have to be timed.</summary>
    public Action? ThresholdChanged { get; set; }

    /// <summary>
    /// How many are kept: <c>slowlog-max-len</c>. Fewer take effect with the next entry, as in Redis.
    /// </summary>
    public long MaxLength { get; set; } = 128;

    /// <summary>How many there are.</summary>
    public int Count => _entries.Count;

    /// <summary>The entries, newest first.</summary>
    public IEnumerable<SlowLogEntry> Entries => _entries;

    /// <summary>True when a command in constant time may be slow enough.</summary>
    public bool TimesAll => (ulong)Threshold < TimesAllBelow;

    /// <summary>True when a command that took so much belongs here.</summary>
    public bool Takes(double amount) => Threshold >= 0 && amount >= Threshold && MaxLength > 0;

    /// <summary>
    /// Adds an entry, which gets the next id, and drops the oldest ones beyond <see cref="MaxLength"/>.
    /// </summary>
    public void Add(SlowLogEntry entry)
    {
        _entries.AddFirst(entry with { Id = _nextId++ });
        while (_entries.Count > MaxLength)
            _entries.RemoveLast();
    }

    /// <summary>Forgets all entries; ids go on.</summary>
    public void Clear() => _entries.Clear();
}
