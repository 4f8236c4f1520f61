using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Protocol.Resp;
using KvStore.Search.Jobs;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>A step of a query yields this. The next step runs in the first turn in which it is true.</summary>
internal delegate bool Until();

/// <summary>
/// A query in progress: a coroutine whose steps run on the store's turn, within limits of time and memory.
/// </summary>
/// <param name="all">The queries of the node.</param>
/// <param name="session">Its connection.</param>
/// <param name="began">The timestamp from which its time counts.</param>
/// <param name="timeoutMs">Its time limit.</param>
internal sealed class QueryRun(QueryRuns all, ClientSession session, long began, long timeoutMs) : ISuspension
{
    /// <summary>A client that has closed only its own direction, as <c>nc</c> does, may still read the reply.</summary>
    private const int MaxMsWhenGone = 10_000;

    private IEnumerator<Until>? _steps;

    // Jobs read it, to stop early.
    private volatile bool _isOver;

    /// <summary>False within a transaction or script, which must end in the turn in which it began.</summary>
    public required bool MayWait { get; init; }

    public required (ReplyFormat Format, int MaxBytes) Output { get; init; }

    /// <summary>If this becomes true, the run ends without a reply, and its command is admitted again.</summary>
    public Func<bool> IsOutdated { get; init; } = static () => false;

    public int StepsPerSlice => all.StepsPerSlice;

    public long Began => began;

    public bool IsOver => _isOver;

    public bool IsBlocked => false;

    public Action<ReplyWriter>? Reply { get; set; }

    public Exception? Error { get; private set; }

    /// <summary>The error if time runs out, while the query itself is not to blame.</summary>
    public Func<string>? Delay { get; set; }

    /// <summary>The memory that its results take.</summary>
    public long Bytes { get; private set; }

    public long TimeoutMs => timeoutMs;

    public double ElapsedMs => all.Time.GetElapsedTime(began).TotalMilliseconds;

    public bool IsTimeUp => _isOver || ElapsedMs >= timeoutMs;

    public void Start(IEnumerable<Until> steps)
    {
        _steps = steps.GetEnumerator();
        Step();
        if (!IsOver)
            all.Add(this);
    }

    public void Resume()
    {
        if (session.Waiting != this || session.Closing || (session.IsGone && ElapsedMs > MaxMsWhenGone))
            End(new SearchException("ERR the query was cancelled"));
        else if (IsOutdated())
            End(error: null);
        else if (IsTimeUp)
            End(new TimeoutException());
        else if (_steps!.Current())
            Step();
    }

    public void End(Exception? error)
    {
        Error = error is TimeoutException
            ? new SearchException(Delay?.Invoke() ?? $"ERR Timeout limit was reached ({timeoutMs} ms)")
            : error;
        _steps?.Dispose();
        (_steps, _isOver) = (null, true);
    }

    /// <summary>A budget that ends with its time.</summary>
    public Budget NewBudget() => new(isTimeUp: () => IsTimeUp);

    /// <summary>Does cheap work at once. Work that turns out longer begins again on another thread.</summary>
    public Job Compute(Action<Budget> work)
    {
        var attempt = new Job(() => work(MayWait ? new Budget(StepsPerSlice) : NewBudget()));
        attempt.Run();
        if (!MayWait || attempt.Error is not TimeoutException)
            return attempt;
        var job = new Job(() => work(IsTimeUp ? throw new TimeoutException() : NewBudget()));
        all.Host.Offload(job.Run, isIndexing: false);
        return job;
    }

    /// <summary>Lets other clients go first, if it may.</summary>
    public Until NextTurn() => MayWait ? all.NextTurn() : static () => true;

    /// <summary>Counts memory that it keeps until it ends.</summary>
    public void Keep(long bytes)
    {
        Bytes += bytes;
        if (Bytes > all.MaxBytesOf(this))
        {
            throw new SearchException(
                $"ERR the results of running queries exceed {QueryRuns.MaxBytes} bytes; load fewer values");
        }
    }

    private void Step()
    {
        try
        {
            while (_steps!.MoveNext())
            {
                if (_steps.Current())
                    continue;
                if (MayWait)
                    return;
                throw new InvalidOperationException("A query waits within a transaction or script.");
            }

            End(error: null);
        }
        catch (Exception error) when (error is not CorruptStateException)
        {
            End(error is OutOfMemoryException ? new SearchException("OOM not enough memory for the query") : error);
        }
    }
}
