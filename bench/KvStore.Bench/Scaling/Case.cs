namespace KvStore.Bench.Scaling;

/// <summary>One use of a command. Its texts are templates, and leave the keys ready for another run.</summary>
/// <param name="Command">The command that is measured.</param>
/// <param name="After">Commands that restore what it has changed, separated by semicolons.</param>
/// <param name="Before">Commands that prepare each run.</param>
internal sealed record Case(string Command, string After = "", string Before = "")
{
    /// <summary>Reports it even if it is within the bounds.</summary>
    public bool IsAlwaysShown { get; init; }

    public static implicit operator Case(string command) => new(command);
}

/// <summary>Keys that are built once for several cases.</summary>
/// <param name="Name">The type of the key <c>k</c>.</param>
/// <param name="Fill">Builds <c>k</c>; it is repeated for all N members.</param>
/// <param name="Others">Builds the other keys: <c>tenth</c> has N/10 members, and <c>few</c> a few.</param>
/// <param name="Cases">The cases, in the order in which they run.</param>
internal sealed record Fixture(string Name, string Fill, string Others, IReadOnlyList<Case> Cases);
