namespace KvStore.Core.Replication.Removing;

/// <summary>How far the removal of a node is.</summary>
/// <param name="Step">Its step.</param>
/// <param name="Detail">What the step waits for; without a step, why the node must not be removed, or empty.</param>
public readonly record struct RemovalProgress(RemovalStep Step, string Detail = "")
{
    /// <summary>Why the node is not being removed; null if it is, or may be.</summary>
    public string? Refusal => Step == RemovalStep.None && Detail.Length > 0 ? Detail : null;
}
