namespace KvStore.Commands.Views;

/// <summary>
/// Bounds the work of a command that cannot run in slices. A command may always read its request and its keys once.
/// Steps count what it does beyond that, where one argument multiplies another or the data.
/// </summary>
internal static class WorkLimit
{
    /// <summary>A step costs about one lookup. Other clients wait for a command, and this many take a second.</summary>
    public const int MaxSteps = 8_000_000;

    /// <summary>Copying or combining this many bytes costs about a step.</summary>
    public const int BytesPerStep = 1024;

    /// <summary>Passes over the data that cost no steps, such as those of a SORT that gets several fields.</summary>
    private const int FreePasses = 16;

    /// <summary>Checks a command that may go over its data many times. Call it before the first write.</summary>
    /// <param name="steps">All of its work.</param>
    /// <param name="stepsOfOnePass">The work of reading its keys once.</param>
    /// <exception cref="WriteTooLongException">The command would keep other clients waiting for too long.</exception>
    public static void CheckPasses(long steps, long stepsOfOnePass) => Check(steps - (FreePasses * stepsOfOnePass));

    /// <summary>Call it before the first write.</summary>
    /// <exception cref="WriteTooLongException">The command would keep other clients waiting for too long.</exception>
    public static void Check(long steps)
    {
        if (steps > MaxSteps)
            throw new WriteTooLongException($"the command takes more than {MaxSteps} steps; split it into several");
    }
}
