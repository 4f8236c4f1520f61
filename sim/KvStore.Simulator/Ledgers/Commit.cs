namespace KvStore.Simulator.Ledgers;

/// <summary>A committed mutation, linked to the one that its leader had applied before it.</summary>
internal sealed class Commit(Written written, Commit? parent)
{
    public Written Written => written;

    public Commit? Parent => parent;

    /// <summary>This commit and all earlier ones of its history, newest first.</summary>
    public IEnumerable<Commit> History
    {
        get
        {
            for (var commit = this; commit is not null; commit = commit.Parent)
                yield return commit;
        }
    }

    /// <summary>Whether another commit is in <see cref="History"/>. Null is the beginning of every history.</summary>
    public bool Follows(Commit? other) =>
        other is null || History.FirstOrDefault(commit => commit.Written.Number <= other.Written.Number) == other;
}
