using KvStore.Core.Log;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Answers the requests of each peer's <see cref="Reconstruction"/>. It only reads files, so it works in every state of
/// the replica, also while its own folder is damaged.
/// </summary>
public sealed class CopySearches : IDisposable
{
    /// <summary>Each takes a few megabytes. Further peers are ignored until one ends.</summary>
    private const int MaxSearches = 8;

    /// <summary>A snapshot may delete the files meanwhile. The search then begins again, but not for ever.</summary>
    private const int MaxAttempts = 3;

    private static readonly EntriesItem NoCopies = new(Count: 0, Records: default);

    // One for each peer, in the order of their requests.
    private readonly List<Running> _running = [];
    private readonly ReplicaContext _context;
    private readonly IDisk _disk;

    internal CopySearches(ReplicaContext context, IDisk disk) => (_context, _disk) = (context, disk);

    /// <summary>True while a <see cref="Step"/> is due.</summary>
    public bool IsBusy => _running.Count > 0;

    /// <summary>Begins or confirms a search, if the message asks for one.</summary>
    public void Hear(PeerMessage message)
    {
        if (message is not ValuesRequest { Number: ValuesRequest.OfDamagedRecord, Names.Count: 1 } request)
            return;
        var running = _running.Find(other => other.Request.Replica == request.Replica);
        if (running?.Request.Id != request.Id)
        {
            if (running is not null)
                End(running);
            if (_running.Count == MaxSearches)
                return;
            _running.Add(running = new(request));
        }
        running.AskedAtMs = _context.ElapsedMs;
        Reply(request, answered: 0, NoCopies);
    }

    /// <summary>Reads about so many bytes for the oldest request, and answers it after the last.</summary>
    public void Step(int byteBudget)
    {
        if (_running is not [var running, ..])
            return;
        if (_context.ElapsedMs - running.AskedAtMs >= Reconstruction.SilenceMs)
        {
            End(running);
        }
        else if (Read(running, byteBudget))
        {
            Reply(running.Request, answered: 1, running.Search?.TakeCopies() ?? NoCopies);
            End(running);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _running.ForEach(static running => running.Search?.Dispose());
        _running.Clear();
    }

    private CopySearch Begin(ValuesRequest request)
    {
        var maxBytes = _context.Settings.LongestMessageBytes;
        return new(_disk, _context.Identity.Folder, request.Names[0].Span, maxBytes)
        {
            ClockLimit = HybridClock.LimitAt(_context.NowMs),
        };
    }

    // True once there is no more to find.
    private bool Read(Running running, int byteBudget)
    {
        try
        {
            running.Search ??= Begin(running.Request);
            return running.Search.Step(byteBudget);
        }
        catch (FileNotFoundException) when (++running.Failures < MaxAttempts)
        {
            running.Search?.Dispose();
            running.Search = null;
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CorruptLogException)
        {
            return true;
        }
    }

    private void Reply(ValuesRequest request, long answered, EntriesItem copies) => _context.Outbox.SendAtOnce(
        request.Replica,
        new ValuesReply(_context.Identity.Incarnation, request.Id, answered, copies.Count, copies.Records));

    private void End(Running running)
    {
        running.Search?.Dispose();
        _running.Remove(running);
    }

    private sealed class Running(ValuesRequest request)
    {
        public ValuesRequest Request => request;

        /// <summary>Null until a step has listed the folder, which may fail.</summary>
        public CopySearch? Search { get; set; }

        public long AskedAtMs { get; set; }

        public int Failures { get; set; }
    }
}
