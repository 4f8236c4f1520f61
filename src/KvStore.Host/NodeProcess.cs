using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;

namespace KvStore.Host;

/// <summary>A node process: its configuration, its signals, and its exit code.</summary>
internal static class NodeProcess
{
    public static async Task<int> RunAsync(NodeArguments arguments, bool isChild)
    {
        try
        {
            using var reload = new ReloadSignal();
            using var stop = new StopSignal(isChild);
            var settings = HostConfiguration.Load(arguments, Environment.GetEnvironmentVariables());
            var (text, exitCode) = await new NodeLife(settings, arguments, reload).RunAsync(stop.Requested);
            return text is null ? exitCode : await ExitReason.PrintAsync((text, exitCode));
        }
        catch (Exception error) when (ExitReason.Explain(error, arguments) is { } explanation)
        {
            return await ExitReason.PrintAsync(explanation);
        }
    }
}
