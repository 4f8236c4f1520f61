namespace KvStore.Simulator.Checks;

/// <summary>How far an invariant has judged a run. Of several groups, the one that comes last here counts.</summary>
internal enum Standing
{
    /// <summary>The run's mode does not promise it.</summary>
    NotApplicable,

    /// <summary>Nothing happened that it could check.</summary>
    Idle,

    /// <summary>It checked something, and left nothing out.</summary>
    Judged,

    /// <summary>It left out some or all of the run.</summary>
    Excused,
}

/// <summary>How far one invariant has judged one run.</summary>
/// <param name="Invariant">The name of the invariant.</param>
/// <param name="Standing">How far.</param>
/// <param name="Excuse">Why it left something out; null if it did not.</param>
internal sealed record Judgement(string Invariant, Standing Standing, string? Excuse = null);
