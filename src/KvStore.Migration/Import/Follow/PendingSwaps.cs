using System.Globalization;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Swaps databases of the target by moving their keys, through an empty third one if both have keys. Each step can be
/// repeated, and <see cref="Checkpoint.Swaps"/> lists those that remain, so a swap resumes after an interruption.
/// <code>
/// steps = step { "," step }
/// step  = database "=" database            swap the two
///       | from ">" to [ "+" pages ]        move all keys; the count shows others that this advances
/// </code>
/// </summary>
internal static class PendingSwaps
{
    private const int KeysPerPage = 1000;

    /// <summary>The steps that bring each database to its own place.</summary>
    public static string Of(DatabasePlaces places) =>
        string.Join(',', places.Restore().Select(static swap => $"{swap.First}={swap.Second}"));

    /// <summary>Runs the steps. Returns false if another connection has changed the checkpoint.</summary>
    /// <exception cref="NoConnectionException">The keys cannot be moved, so the target needs a new copy.</exception>
    public static async Task<bool> TryCompleteAsync(FollowTarget target, Checkpoint stored)
    {
        var cursor = "0";
        while (stored.Swaps.Length > 0)
        {
            var steps = stored.Swaps.Split(',');
            var (from, to, pages) = Parse(steps[0]);
            string[] remaining;
            if (steps[0].Contains('='))
            {
                remaining = await PlanAsync(target, stored, from, to);
            }
            else
            {
                cursor = await MovePageAsync(target, stored, from, to, cursor);
                remaining = cursor == "0" ? [] : [$"{from}>{to}+{pages + 1}"];
            }
            var next = stored with { Swaps = string.Join(',', [.. remaining, .. steps[1..]]) };
            if (!await target.TryMoveAsync(stored, next))
                return false;
            stored = next;
        }
        return true;
    }

    private static (int From, int To, int Pages) Parse(string step)
    {
        var numbers = Array.ConvertAll(step.Split('=', '>', '+'), static text =>
            int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : throw Checkpoint.Foreign());
        return numbers.Length > 1
            ? (numbers[0], numbers[1], numbers.ElementAtOrDefault(2))
            : throw Checkpoint.Foreign();
    }

    private static async Task<string[]> PlanAsync(FollowTarget target, Checkpoint stored, int first, int second)
    {
        var counts = await target.CountKeysAsync();
        // The checkpoint stays in database 0.
        counts[0]--;
        if (counts[first] == 0)
            return [$"{second}>{first}"];
        if (counts[second] == 0)
            return [$"{first}>{second}"];
        var spare = Array.LastIndexOf(counts, 0);
        if (spare < 0)
            throw await AbandonAsync(target, stored, "no database is empty; raise kv.databases");
        // The keys of the smaller one are moved twice.
        var (smaller, larger) = counts[first] < counts[second] ? (first, second) : (second, first);
        return [$"{smaller}>{spare}", $"{larger}>{smaller}", $"{spare}>{larger}"];
    }

    // Returns the next cursor.
    private static async Task<string> MovePageAsync(
        FollowTarget target, Checkpoint stored, int from, int to, string cursor)
    {
        var page = (await target.AskAllAsync(
            [["SELECT", from], ["SCAN", cursor, "COUNT", KeysPerPage], ["SELECT", 0]]))[1].Items;
        var moves = page[1].Items.Where(key => from != 0 || key.ToString() != Checkpoint.Key)
            .Select(key => (KvValue[])["MOVE", key.Value, to]);
        try
        {
            await target.AskAllAsync([["SELECT", from], .. moves, ["SELECT", 0]]);
        }
        catch (FailedException error) when (error.Message.Contains(": CROSSSLOT", StringComparison.Ordinal))
        {
            throw await AbandonAsync(target, stored, $"pins keep databases {from} and {to} in different groups");
        }
        return page[0].ToString();
    }

    // A follower then copies a new snapshot, which has the databases in their places.
    private static async Task<Exception> AbandonAsync(FollowTarget target, Checkpoint stored, string cause)
    {
        var phase = stored.Phase == FollowPhase.Following ? FollowPhase.Applying : stored.Phase;
        await target.TryMoveAsync(stored, stored with { Phase = phase, Swaps = "" });
        return new NoConnectionException($"the target cannot complete a SWAPDB of the source, because {cause}");
    }
}
