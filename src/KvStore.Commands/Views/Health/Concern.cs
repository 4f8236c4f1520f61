namespace KvStore.Commands.Views.Health;

/// <summary>One finding of the console or of <c>kv doctor</c>.</summary>
/// <param name="Check">The name of the check, which scripts may rely on.</param>
/// <param name="Problem">The finding, as a clause.</param>
/// <param name="Remedy">How to resolve it.</param>
/// <param name="Action">The console's operation or view that resolves it; null if it needs work on a machine.</param>
/// <param name="Target">The node or file that it is about.</param>
public sealed record Concern(string Check, string Problem, string Remedy, string? Action = null, string? Target = null)
{
    /// <summary>The check whose <see cref="Target"/> is a node that does not answer.</summary>
    public const string AbsentNode = "absent-node";

    /// <summary>The check of disks. A <see cref="Target"/> is a node whose disk is slow, hung or full.</summary>
    public const string Disk = "disk";

    /// <summary>True if nothing is broken: the operator may have chosen this.</summary>
    public bool IsAdvice { get; init; }

    /// <summary>The problem and its remedy in one line.</summary>
    public string Text => $"{Problem}; {Remedy}";
}
