using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Watching;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Watching;

/// <summary>
/// Makes one page from this node's replica. The log says which keys have changed, and the keyspace what they are now.
/// </summary>
internal sealed class GroupWatch(WatchRequest request, Replica replica, IWatchLog log, IServerInfo server)
    : IContinuation
{
    /// <summary>The longest wait for a cursor's writes or for the disk; less than clients' timeouts.</summary>
    private const long PatienceMs = 3_000;

    /// <summary>Entries of the keyspace between two checks of a page's size.</summary>
    private const int ListStep = 32;

    private readonly IncarnationId _node = replica.Incarnation;
    private WatchCursor? _cursor = request.Cursors.GetValueOrDefault(replica.Groups.Name);
    private (WatchMark Mark, long Items, bool IsDrained)? _goal;
    private WatchScan? _scan;
    private Func<bool> _isReady = static () => true;
    private long _progressMs;
    private long _scansEnded;

    public WatchRequest Request => request;

    /// <inheritdoc/>
    public bool IsOver => _isReady() || server.Stopping || !replica.Ready;

    private bool IsLate => request.AgeMs - _progressMs >= PatienceMs;

    /// <inheritdoc/>
    public bool TryEnd(bool withError) => request.TryEnd(withError);

    /// <inheritdoc/>
    public Wait NextChange(Signals signals) => signals.Replica.Next;

    /// <summary>Returns null if the command has been suspended, or answered with an error.</summary>
    public WatchPage? Continue(ref CommandContext context)
    {
        if (server.Stopping || context.Session.Closing || !replica.Ready || _node != replica.Incarnation)
            return Fail(ref context, server.Stopping ? Errors.Stopping : Errors.Loading);
        IReadOnlyCollection<byte[]> keys = request.Asked;
        if (_scan is { } scan)
        {
            // A queue that moves is no reason to give up: a retry would start at its end.
            if (_scansEnded != log.Scans.Ended)
                (_scansEnded, _progressMs) = (log.Scans.Ended, request.AgeMs);
            if (log.Scans.Contains(scan))
                return Await(ref context, () => !log.Scans.Contains(scan));
            if (scan.Result is null)
                return Fail(ref context, WatchRequest.NoHistory);
            (_cursor, keys, _scan, _progressMs) = (scan.Result, scan.Names.Keys, null, request.AgeMs);
            if (_cursor.Node == _node)
                return Report(ref context, keys, _cursor.Sought.Count == 0 && _cursor.Next == scan.End);
            _goal = null;
        }
        if (_cursor is { } foreign && foreign.Node != _node)
        {
            var standing = replica.Watches.StandingOf(foreign, IsLate);
            if (standing == SessionStanding.Lost)
                return Fail(ref context, WatchRequest.NoHistory);
            if (standing == SessionStanding.Behind)
                return Await(ref context, () => replica.Watches.StandingOf(foreign, isLate: false) != standing);
            (_cursor, _progressMs) = (replica.Watches.Adopt(foreign, log.End), request.AgeMs);
        }
        return _cursor is not null && keys.Count > 0 ? Report(ref context, keys, isAtEnd: false) : Read(ref context);
    }

    private static bool MayRead(ref readonly CommandContext context, byte[] key) =>
        context.Session.User.MayDoAll
        || context.Session.User.ReadPatternsFor(context.Spec.Ordinal, context[1], context.Session.Database)
            .Any(pattern => GlobPattern.IsMatch(pattern, key));

    private WatchPage? Fail(ref CommandContext context, string error)
    {
        if (_scan is not null)
            log.Scans.Remove(_scan);
        context.Reply.Error(error);
        return null;
    }

    private WatchPage? Read(ref CommandContext context)
    {
        if (_goal is null)
        {
            var isDrained = replica.Groups.Owned.IsEmpty && replica.Groups.Map.Move?.From != replica.Groups.Name;
            (_goal, _progressMs) = ((replica.Watches.Mark(), log.Awaited, isDrained), request.AgeMs);
        }
        var (mark, items, _) = _goal.Value;
        if (log.Written < items || log.End == default)
            return Await(ref context, () => log.Written >= items && log.End != default);
        _cursor ??= replica.Watches.Begin(mark, log.End, request.Lists);
        if (request.Asked.Count > 0)
            return Report(ref context, request.Asked, isAtEnd: false);
        var names = new WatchedNames(context.Session.Database, request.Prefix);
        if (_cursor is { Sought.Count: 0, Listing: { } listed })
            return List(ref context, listed, names);
        if (_cursor.Sought.Count == 0 && _cursor.Next == log.End)
        {
            _cursor = mark.IsWhole ? _cursor with { Reported = mark.Applied } : _cursor;
            return Report(ref context, [], isAtEnd: true);
        }
        log.Scans.Add(_scan = new(_cursor, log.End, mark, names));
        return Continue(ref context);
    }

    private WatchPage? List(ref CommandContext context, ulong next, WatchedNames names)
    {
        var steps = WatchedNames.MaxKeys / ListStep;
        do
        {
            next = context.Keyspace.Scan(next, ListStep, ref names);
        }
        while (next != 0 && !names.IsFull && --steps > 0);
        _cursor = _cursor! with { Listing = next == 0 ? null : next };
        return Report(ref context, names.Keys, isAtEnd: false, isList: true);
    }

    private WatchPage? Report(
        ref CommandContext context, IReadOnlyCollection<byte[]> keys, bool isAtEnd, bool isList = false)
    {
        var database = context.Session.Database;
        if (_cursor!.FlushClockOf(database) != replica.Data.Flushes.Of(database).Clock)
            return Fail(ref context, "FLUSHED the keys were flushed after this cursor; start again with cursor 0");
        isAtEnd &= _cursor.Listing is null;
        var (isDrained, events) = (isAtEnd && _goal is { IsDrained: true }, new List<WatchEvent>());
        _goal = null;
        // A watch must not keep keys from being evicted.
        (var ignored, replica.Data.IgnoresUses) = (replica.Data.IgnoresUses, true);
        foreach (var key in keys)
        {
            if (MayRead(in context, key))
                events.Add(EventOf(key, context.Keyspace));
        }
        replica.Data.IgnoresUses = ignored;
        if (events.Count > 0 || isList || request.Asked.Count > 0 || request.IsDue(isAtEnd))
            return new(_cursor with { Seen = replica.Watches.Seen() }, isAtEnd, isDrained, events);
        request.Cursors[replica.Groups.Name] = _cursor;
        _isReady = () => !isAtEnd || log.End != _cursor.Next || !request.MayBlock;
        context.Suspend(this);
        return null;
    }

    private WatchEvent EventOf(byte[] key, IKeyspace keyspace)
    {
        var (name, groups) = (new StorageKey(keyspace.Database, key).ToArray(), replica.Groups);
        if (groups.IsRouting && !groups.Served.Contains(groups.Map.Pins.PlaceOf(name)))
            return new(KeyState.Elsewhere, key, 0, 0);
        var exists = keyspace.TryGetExpiry(key, out var expiresAtMs);
        // This clock is behind the writer's. The new collection appears at the old deadline, without another event.
        expiresAtMs = replica.Data.Live.DeadlineOfSuccessor(name) ?? expiresAtMs;
        var version = replica.Data.NewestVersion(name);
        return exists
            ? new(KeyState.Changed, key, version.Clock, expiresAtMs)
            : new(KeyState.Deleted, key, version > replica.Data.Flushes.Of(name) ? version.Clock : 0, 0);
    }

    private WatchPage? Await(ref CommandContext context, Func<bool> isReady)
    {
        if (IsLate)
            return Fail(ref context, "TRYAGAIN this node or its disk is behind the cursor; retry, or use another node");
        _isReady = () => IsLate || isReady();
        context.Suspend(this);
        return null;
    }
}
