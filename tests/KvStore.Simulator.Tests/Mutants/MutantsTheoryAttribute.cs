namespace KvStore.Simulator.Tests.Mutants;

/// <summary>
/// A test that needs the builds with deliberate bugs. They take minutes, and are made where <c>KV_SIM_MUTANTS</c> is
/// <c>all</c>, as in <c>.ci/long</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MutantsTheoryAttribute : TheoryAttribute
{
    public MutantsTheoryAttribute()
    {
        if (Environment.GetEnvironmentVariable("KV_SIM_MUTANTS") != "all")
            Skip = "KV_SIM_MUTANTS is not all";
    }
}
