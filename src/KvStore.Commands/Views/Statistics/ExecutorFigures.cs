namespace KvStore.Commands.Views.Statistics;

/// <summary>
/// What an executor has counted, at one moment: for readers on other threads. Counts begin anew with
/// <c>CONFIG RESETSTAT</c>.
/// </summary>
/// <param name="Processed">Commands executed, refused ones included.</param>
/// <param name="PerSecond">How many there were in a second, lately.</param>
/// <param name="Hits">Lookups that found a key.</param>
/// <param name="Misses">Lookups that found none.</param>
/// <param name="Rejected">Requests that never became a command.</param>
/// <param name="Failed">Commands that threw: defects.</param>
/// <param name="Errors">Error replies by their first word.</param>
/// <param name="Commands">The commands that were called, or refused.</param>
/// <param name="Levels">
/// The levels of consistency above one at which any were answered; a time is from the question to the voters until
/// enough of them hold the answer.
/// </param>
public sealed record ExecutorFigures(
    long Processed,
    long PerSecond,
    long Hits,
    long Misses,
    long Rejected,
    long Failed,
    IReadOnlyList<ErrorFigure> Errors,
    IReadOnlyList<CommandFigures> Commands,
    IReadOnlyList<CommandFigures> Levels);

/// <summary>How often one kind of error was answered.</summary>
public readonly record struct ErrorFigure(string Code, long Count);

/// <summary>What was counted of one command, or of all at one level.</summary>
/// <param name="Name">In lower case; <c>container|subcommand</c> for a subcommand.</param>
/// <param name="Calls">Calls that were executed.</param>
/// <param name="Rejected">Calls that were refused before.</param>
/// <param name="Failed">Calls that answered an error.</param>
/// <param name="Microseconds">What all calls took.</param>
/// <param name="Durations">How many calls took how long, by the bucket of <c>LatencyHistogram</c>.</param>
public sealed record CommandFigures(
    string Name, long Calls, long Rejected, long Failed, double Microseconds, IReadOnlyList<long> Durations);
