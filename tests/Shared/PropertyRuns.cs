using FsCheck;

namespace KvStore.Tests;

/// <summary>Configures FsCheck with <see cref="TestSeed"/>; by default it would seed itself from the clock.</summary>
internal static class PropertyRuns
{
    /// <summary>A run of <paramref name="cases"/> generated cases that throws at the first failure.</summary>
    public static Config Of(int cases) => Config.QuickThrowOnFailure
        .WithMaxTest(cases)
        .WithReplay(new Replay(new Rnd((ulong)TestSeed.Value), null));
}
