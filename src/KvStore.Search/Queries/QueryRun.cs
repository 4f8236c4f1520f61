using System.Runtime.ExceptionServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Search.Jobs;
using KvStore.Search.Model;
using KvStore.Serving.Sessions;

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
internal sealed class QueryRun(QueryRuns all, ClientSession session, long began, long timeoutMs) : IContinuation
{
    /// <summary>A client that has closed only its own direction, as <c>nc</c> does, may still read the reply.</summary>
    private const int MaxMsWhenGone = 10_000;

    private readonly Signal _progress = new("query");
    private readonly QueryMemory.Share _memory = new(all.Memory);
    private IEnumerator<Until>? _steps;

    // Jobs read it, to stop early.
    private volatile bool _isOver;

    /// <summary>False within a transaction or script, which must end in the turn in which it began.</summary>
    public required bool MayWait { get; init; }

    public required (ReplyFormat Format, int MaxBytes) Output { get; init; }

    /// <summary>If this becomes true, the run ends without a reply, and its command is admitted again.</summary>
    public Func<bool> IsOutdated { get; init; } = static () => false;

    /// <summary>For a command that is not suspended on the run itself: whether it still wants the reply.</summary>
    public Func<bool>? IsAwaited { get; init; }

    public int HitsPerPage => all.HitsPerPage;

    public int StepsPerSlice => all.StepsPerSlice;

    public long Began => began;

    public bool IsOver => _isOver;

    public bool IsBlocked => false;

    public Action<ReplyWriter>? Reply { get; set; }

    public Exception? Error { get; private set; }

    /// <summary>The error if time runs out, while the query itself is not to blame.</summary>
    public Func<string>? Delay { get; set; }

    /// <summary>The memory that its results take.</summary>
    public long Bytes => _memory.Bytes;

    /// <summary>The memory that other queries leave for its results.</summary>
    public long MaxBytes => _memory.MaxBytes;

    public long TimeoutMs => timeoutMs;

    public double ElapsedMs => all.Time.GetElapsedTime(began).TotalMilliseconds;

    public bool IsTimeUp => _isOver || ElapsedMs >= timeoutMs;

    public Wait NextChange(Signals signals) => _progress.Next;

    public void Start(IEnumerable<Until> steps)
    {
        _steps = steps.GetEnumerator();
        Step();
        if (!IsOver)
            all.Add(this);
    }

    public void Resume()
    {
        if (IsOver)
            return;
        var isAwaited = IsAwaited?.Invoke() ?? session.Continuation == this;
        if (!isAwaited || session.Closing || (session.IsGone && ElapsedMs > MaxMsWhenGone))
            End(new SearchException("ERR the query was cancelled"));
        else
            Proceed();
    }

    /// <summary>Runs the steps that no longer have to wait.</summary>
    public void Proceed()
    {
        if (IsOver)
            return;
        if (IsOutdated())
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
        _memory.Close();
        _progress.Raise();
    }

    /// <summary>Writes its reply or error, or suspends the command until it has one.</summary>
    public void Deliver(ref CommandContext context)
    {
        if (!IsOver)
            context.Suspend(this);
        else if (Error is SearchException refusal)
            context.Reply.Error(refusal.Message);
        else if (Error is not null)
            ExceptionDispatchInfo.Throw(Error);
        else
            Reply!(context.Reply);
    }

    /// <summary>A budget that ends with its time.</summary>
    public Budget NewBudget() => new(isTimeUp: () => IsTimeUp) { Memory = _memory };

    /// <summary>Does cheap work at once. Work that turns out longer begins again on another thread.</summary>
    /// <param name="work">The work.</param>
    /// <param name="isAbandoned">Ends the budget on the other thread early.</param>
    public Job Compute(Action<Budget> work, Func<bool>? isAbandoned = null)
    {
        var attempt = new Job(() => work(MayWait ? new(StepsPerSlice) { Memory = _memory } : NewBudget()));
        attempt.Run();
        return MayWait && attempt.Error is TimeoutException ? Offload(work, isAbandoned) : attempt;
    }

    /// <summary>Computes as a step. Work that cannot begin again goes straight to another thread.</summary>
    public IEnumerable<Until> Await(Action<Budget> work, bool mayRepeat = true)
    {
        var job = mayRepeat ? Compute(work) : Offload(work, isAbandoned: null);
        yield return () => job.IsDone;
        job.ThrowIfFailed();
    }

    /// <summary>The last step, which computes the reply.</summary>
    public IEnumerable<Until> Finish(Func<Budget, Action<ReplyWriter>> answer) =>
        Await(budget => Reply = answer(budget));

    /// <summary>Writes a reply now if this is another thread, so that the store only copies it.</summary>
    public Action<ReplyWriter> WriteAhead(Action<ReplyWriter> write, Budget budget)
    {
        if (!MayWait || budget.Steps <= StepsPerSlice)
            return write;
        var buffer = new ReplyBuffer(Output.MaxBytes);
        var writer = new ReplyWriter(buffer);
        writer.Begin(Output.Format);
        write(writer);
        return reply => reply.Replay(buffer.Written);
    }

    /// <summary>Lets other clients go first, if it may.</summary>
    public Until NextTurn() => MayWait ? all.NextTurn() : static () => true;

    /// <summary>Counts memory that it keeps.</summary>
    public void Keep(long bytes) => _memory.Add(bytes);

    /// <summary>Counts all other memory as freed, that of its computations included.</summary>
    public void KeepOnly(long bytes) => Keep(bytes - _memory.Bytes);

    private Job Offload(Action<Budget> work, Func<bool>? isAbandoned)
    {
        var budget = new Budget(isTimeUp: MustStop) { Memory = _memory };
        var job = new Job(() => work(MustStop() ? throw new TimeoutException() : budget));
        all.Host.Offload(job.Run, isIndexing: false);
        return job;

        bool MustStop() => IsTimeUp || isAbandoned?.Invoke() == true;
    }

    private void Step()
    {
        try
        {
            while (_steps!.MoveNext())
            {
                if (_steps.Current())
                    continue;
                if (!MayWait)
                    throw new InvalidOperationException("A query waits within a transaction or script.");
                _progress.Raise();
                return;
            }

            End(error: null);
        }
        catch (Exception error) when (error is not CorruptStateException)
        {
            End(error is OutOfMemoryException ? new SearchException("OOM not enough memory for the query") : error);
        }
    }
}
