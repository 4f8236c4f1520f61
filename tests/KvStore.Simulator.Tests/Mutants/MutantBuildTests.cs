using System.Diagnostics;

namespace KvStore.Simulator.Tests.Mutants;

/// <summary>The build with mutants is there, and knows which bugs it has.</summary>
public sealed class MutantBuildTests
{
    [MutantsTheory]
    [Trait("Category", "OptIn")]
    [InlineData("no-such-bug")]
    public async Task A_mutant_that_is_not_known_is_an_error_that_names_those_that_are(string mutant)
    {
        var (exitCode, error) = await Run(mutant);

        exitCode.ShouldBe(2);
        error.ShouldContain(mutant);
        foreach (var name in Mutant.Names)
            error.ShouldContain(name);
    }

    [MutantsTheory]
    [Trait("Category", "OptIn")]
    [InlineData(0)]
    public async Task A_mutant_that_is_known_lets_the_simulator_start(int number)
    {
        var (exitCode, error) = await Run(Mutant.Names[number]);

        exitCode.ShouldBe(0, error);
    }

    private static async Task<(int ExitCode, string Error)> Run(string mutant)
    {
        var start = new ProcessStartInfo("dotnet", [Mutant.Simulator, "--help"])
        {
            UseShellExecute = false,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        start.Environment["KV_SIM_MUTANT"] = mutant;
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = await process.StandardError.ReadToEndAsync();
        await output;
        await process.WaitForExitAsync();
        return (process.ExitCode, error);
    }
}
