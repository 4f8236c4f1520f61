using System.CommandLine;

namespace KvStore.Simulator.Commands;

/// <summary>Which seeds a command runs, as its options say.</summary>
/// <param name="defaultSeeds">How many, where neither --seeds nor --minutes says so.</param>
internal sealed class SweepOptions(long defaultSeeds)
{
    private readonly Option<long?> _seeds = new("--seeds")
    {
        Description = $"How many; {defaultSeeds} where --minutes does not say how long.",
        HelpName = "N",
    };

    private readonly Option<long> _from =
        new("--from") { Description = "The first seed.", DefaultValueFactory = static _ => 1, HelpName = "SEED" };

    private readonly Option<double?> _minutes =
        new("--minutes") { Description = "No seed begins after so many minutes.", HelpName = "M" };

    private readonly Option<int> _jobs = new("--jobs")
    {
        Description = "Seeds at a time, each on a core.",
        DefaultValueFactory = static _ => 1,
        HelpName = "J",
    };

    private readonly Option<bool> _stop = new("--stop") { Description = "End with the first seed that fails." };

    /// <summary>Gives a command these options.</summary>
    public void AddTo(Command command)
    {
        _jobs.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out var value) && value < 1)
                result.AddError("--jobs is at least 1.");
        });
        foreach (var option in new Option[] { _seeds, _from, _minutes, _jobs, _stop })
            command.Options.Add(option);
    }

    /// <summary>What they say.</summary>
    public SweepSettings Settings(ParseResult parsed)
    {
        TimeSpan? limit = parsed.GetValue(_minutes) is { } most ? TimeSpan.FromMinutes(most) : null;
        var count = parsed.GetValue(_seeds) ?? (limit is null ? defaultSeeds : null);
        return new SweepSettings(
            parsed.GetValue(_from), count, limit, parsed.GetValue(_jobs), parsed.GetValue(_stop));
    }
}
