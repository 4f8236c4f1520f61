using System.CommandLine;

namespace KvStore.Simulator.Commands;

/// <summary>
/// <c>kv-sim batch</c>: several commands in one process. A new process spends longer in the JIT compiler than a short
/// sweep takes.
/// </summary>
internal static class BatchCommand
{
    /// <summary>The command. It runs every line, and fails if one has failed.</summary>
    /// <param name="root">Parses the lines.</param>
    /// <param name="input">Has the arguments of one command on each line.</param>
    public static Command Create(Command root, TextReader input)
    {
        var command = new Command("batch", "Runs the commands on standard input, one on each line, in one process.");
        command.SetAction(parsed =>
        {
            var (configuration, code) = (parsed.InvocationConfiguration, 0);
            while (input.ReadLine() is { } line)
            {
                if (string.IsNullOrWhiteSpace(line))
                    continue;
                configuration.Output.WriteLine($"-- kv-sim {line}");
                code = Math.Max(code, root.Parse(line).Invoke(configuration));
            }
            return code;
        });
        return command;
    }
}
