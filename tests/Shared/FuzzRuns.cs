namespace KvStore.Tests;

/// <summary>How long tests with random inputs go on.</summary>
internal static class FuzzRuns
{
    /// <summary>The trait of such tests: <c>.ci/long</c> runs them once more, with all inputs.</summary>
    public const string Category = "Fuzz";

    private static readonly bool IsAll = Environment.GetEnvironmentVariable("KV_FUZZ") == "all";

    /// <summary>So many inputs where <c>KV_FUZZ</c> is <c>all</c>, and else a tenth.</summary>
    public static int Of(int all) => IsAll ? all : all / 10;
}
