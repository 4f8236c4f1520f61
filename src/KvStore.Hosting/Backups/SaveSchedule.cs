using KvStore.Commands.Views;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>Decides when the RDB file is saved unasked.</summary>
internal static class SaveSchedule
{
    /// <summary>A save costs more than Redis's fork, so automatic ones take at most a tenth of the time.</summary>
    private const int PausePerWork = 9;

    private const long RetryMs = 60_000;

    /// <summary>The count of changes misses libraries and repairs, so even an idle node saves this often.</summary>
    private const double IdleSeconds = 3600;

    /// <summary>Whether a save is due.</summary>
    /// <param name="text">Pairs of seconds and changes.</param>
    /// <param name="state">The saves so far.</param>
    /// <param name="sinceMs">The time since the last attempt, or the age of the file before the first.</param>
    /// <param name="changes">The changes that the file lacks.</param>
    /// <param name="seesAllChanges">False with several groups, where the longest interval applies anyway.</param>
    public static bool IsDue(string text, RdbState state, long sinceMs, long changes, bool seesAllChanges)
    {
        if (RdbSettings.ParsePoints(text) is not [_, ..] points || sinceMs < PausePerWork * state.LastMs)
            return false;
        if (state.Failure is not null)
            return sinceMs >= RetryMs;
        var seconds = sinceMs / 1000.0;
        return points.Any(point => seconds >= point.Seconds && changes >= point.Changes)
            || seconds >= Math.Max(points.Max(static point => point.Seconds), seesAllChanges ? IdleSeconds : 0);
    }
}
