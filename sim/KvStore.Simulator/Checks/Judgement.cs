namespace KvStore.Simulator.Checks;

/// <summary>How far an invariant has judged a run. Of several groups, the one that comes last here counts.</summary>
internal enum Standing
{
    /// <summary>The run's mode does not promise it.</summary>
    NotApplicable,

    /// <summary>Nothing happened that it could check.</summary>
    Idle,

    /// <summary>It checked something, and waived nothing.</summary>
    Judged,

    /// <summary>It waived its promise for some or all of the run.</summary>
    Excused,
}

/// <summary>How far one invariant has judged one run.</summary>
/// <param name="Invariant">The name of the invariant.</param>
/// <param name="Standing">How far.</param>
internal sealed record Judgement(string Invariant, Standing Standing)
{
    /// <summary>Each reason for which it waived its promise.</summary>
    public IReadOnlyList<string> Excuses { get; init; } = [];

    /// <summary>Each kind of key or write that occurred and that its model does not cover.</summary>
    public IReadOnlyList<string> Omissions { get; init; } = [];

    /// <summary>Combines the judgements of one invariant in several groups.</summary>
    public static Judgement Of(IGrouping<string, Judgement> groups) =>
        new(groups.Key, groups.Max(static group => group.Standing))
        {
            Excuses = [.. groups.SelectMany(static group => group.Excuses).Distinct(StringComparer.Ordinal)],
            Omissions = [.. groups.SelectMany(static group => group.Omissions).Distinct(StringComparer.Ordinal)],
        };
}
