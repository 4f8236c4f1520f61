using Akka;
using Akka.Event;
using Akka.Streams.Dsl;
using Akka.Util;

namespace KvStore.AkkaPersistence;

/// <summary>Streams a numbered sequence, one page on each demand.</summary>
/// <param name="readStart">Returns the position after which to begin.</param>
/// <param name="readHead">Returns the last position that is committed.</param>
/// <param name="readPage">Reads the next page after one position, up to another.</param>
/// <param name="end">The position at which even a live query completes.</param>
internal sealed class PagedQuery<T>(
    Func<Task<long>> readStart,
    Func<Task<long>> readHead,
    Func<long, long, Task<Page<T>>> readPage,
    long end = long.MaxValue)
{
    /// <summary>Whether the store has given out the start, so that the head cannot be below it.</summary>
    public bool Resumes { get; init; }

    /// <summary>Ends at the head that it finds at the first demand.</summary>
    public Source<T, NotUsed> Current(ILoggingAdapter log) => Unfold(
        async cursor =>
        {
            var next = await AdvanceAsync(cursor, checksStart: false).ConfigureAwait(false);
            if (Resumes && next.After > next.Head)
                log.Warning("{0}", LossOf(next.After.Value, next.Head));
            return next;
        },
        static cursor => cursor.After >= cursor.Head);

    /// <summary>Polls the head, with pauses that double from a 64th of the interval while nothing arrives.</summary>
    public Source<T, NotUsed> Live(TimeSpan interval, ILoggingAdapter log) => Unfold(
        async cursor =>
        {
            var pause = TimeSpan.Zero;
            if (cursor.After >= cursor.Head)
                pause = TimeSpan.FromTicks(Math.Clamp(cursor.Pause.Ticks * 2, interval.Ticks / 64, interval.Ticks));
            await Task.Delay(pause).ConfigureAwait(false);
            try
            {
                return await AdvanceAsync(cursor with { Pause = pause }, Resumes).ConfigureAwait(false);
            }
            catch (TimeoutException error)
            {
                log.Warning("A live query is waiting for its store. {0}", error.Message);
                return cursor with { Items = [] };
            }
        },
        cursor => cursor.After >= end);

    // A step is one poll, even an empty one, so that a cancelled stream stops polling.
    private static Source<T, NotUsed> Unfold(Func<Cursor, Task<Cursor>> step, Func<Cursor, bool> isLast) => Source
        .UnfoldAsync(new Cursor(After: null, Head: 0, []), async cursor =>
        {
            var next = await step(cursor).ConfigureAwait(false);
            return Option<(Cursor, Cursor)>.Create((next, next));
        })
        .TakeWhile(cursor => !isLast(cursor), inclusive: true)
        .SelectMany(static cursor => cursor.Items);

    private static string LossOf(long reached, long head) =>
        $"The query has reached position {reached}, but the store ends at {head}, so it has lost data. "
        + "It may have been flushed or restored. Start the query again from the beginning.";

    private async Task<Cursor> AdvanceAsync(Cursor cursor, bool checksStart)
    {
        var after = cursor.After ?? Math.Max(0, await readStart().ConfigureAwait(false));
        var head = after < cursor.Head ? cursor.Head : Math.Min(end, await readHead().ConfigureAwait(false));
        // Positions begin again, so going on would skip the new items up to this one.
        if (Math.Max(cursor.Head, checksStart ? after : 0) is var reached && head < reached)
            throw new InvalidOperationException(LossOf(reached, head));
        if (after >= head)
            return new(after, head, [], cursor.Pause);
        var page = await readPage(after, head).ConfigureAwait(false);
        return new(page.Through, head, page.Items);
    }

    private sealed record Cursor(long? After, long Head, IReadOnlyList<T> Items, TimeSpan Pause = default);
}
