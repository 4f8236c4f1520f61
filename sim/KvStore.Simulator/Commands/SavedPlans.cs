using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Commands;

/// <summary>Saves a plan for a command's user.</summary>
internal static class SavedPlans
{
    /// <summary>Where a sweep saves the plans that fail, unless it is given a folder.</summary>
    public static string DefaultFolder => Path.Combine(Path.GetTempPath(), "kv-sim");

    /// <summary>A file that is named after the seed and the options with which a plan was drawn.</summary>
    public static string PathOf(RunPlan plan, string options, string? folder = null) =>
        Path.Combine(folder ?? DefaultFolder, $"{plan.Seed}{options.Replace(" --", "-").Replace(' ', '-')}.plan");

    /// <summary>Writes the file and prints the command that replays it, or prints why it cannot be written.</summary>
    public static bool TryWrite(RunPlan plan, string path, TextWriter output, TextWriter error)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            PlanFile.Write(plan, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"the plan was not saved: {e.Message}");
            return false;
        }
        output.WriteLine($"kv-sim replay --plan-file {path} --trace");
        return true;
    }
}
