using System.Net.Sockets;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host;

/// <summary>A node process: its configuration, its signals, and its exit code.</summary>
internal static class NodeProcess
{
    /// <summary>What the line begins with that says why a process ends.</summary>
    public const string LastWords = "kvstore: ";

    public static async Task<int> RunAsync(NodeArguments arguments, bool isChild)
    {
        try
        {
            using var reload = new ReloadSignal();
            using var stop = new StopSignal(isChild);
            var settings = HostConfiguration.Load(arguments, Environment.GetEnvironmentVariables());
            var (text, exitCode) = await new NodeLife(settings, arguments, reload).RunAsync(stop.Requested);
            return text is null ? exitCode : await SayAsync((text, exitCode));
        }
        catch (Exception error) when (Explain(error, arguments) is { } explanation)
        {
            return await SayAsync(explanation);
        }
    }

    /// <summary>Says why a process ends, in one line, and returns its exit code.</summary>
    public static async Task<int> SayAsync((string Text, int ExitCode) end)
    {
        try
        {
            await Console.Error.WriteLineAsync(LastWords + end.Text);
        }
        catch (IOException)
        {
            // The terminal has closed.
        }
        return end.ExitCode;
    }

    /// <summary>Why a start has failed, for a person, and the exit code; null for what only its stack tells.</summary>
    /// <param name="error">What was thrown.</param>
    /// <param name="arguments">Those of the node; null where it was none that failed.</param>
    public static (string Text, int ExitCode)? Explain(Exception error, NodeArguments? arguments)
    {
        // Their messages only repeat those of what is in them.
        while (error is AggregateException { InnerException: { } inner })
            error = inner;
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case HoconException:
                    return (cause.Message, ExitCodes.Configuration);
                case NodeSettingsException or ConfigurationException when arguments is not null:
                    return (HostConfiguration.Locate(cause.Message, arguments, Environment.GetEnvironmentVariables()),
                        ExitCodes.Configuration);
                case DataFolderException:
                    return (cause.Message, ExitCodes.Data);
                case FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException:
                    return ($"can't read {arguments?.ConfigFile}: {cause.Message}", ExitCodes.Configuration);
                case SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } or Microsoft.AspNetCore.Connections.AddressInUseException:
                    return ($"a port is taken: {error.Message} Choose another with --gateway-port or --remoting-port, or 0 for any free port.", ExitCodes.Bind);
                case SocketException socket:
                    return ($"can't listen: {socket.Message}", ExitCodes.Bind);
            }
        }
        return null;
    }
}
