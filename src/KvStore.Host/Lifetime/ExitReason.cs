using System.Net.Sockets;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Lifetime;

/// <summary>Tells the operator why a process exits.</summary>
internal static class ExitReason
{
    /// <summary>Starts the line with the reason, so that <c>local</c> can find it in a child's output.</summary>
    public const string Prefix = "kvstore: ";

    /// <summary>Prints the reason as one line on stderr, and returns the exit code.</summary>
    public static async Task<int> PrintAsync((string Text, int ExitCode) end)
    {
        try
        {
            await Console.Error.WriteLineAsync(Prefix + Messages.WithoutPasswords(end.Text));
        }
        catch (IOException)
        {
            // The terminal has closed.
        }
        return end.ExitCode;
    }

    /// <summary>The message and exit code for a failed start; null for an unexpected exception.</summary>
    /// <param name="error">The exception.</param>
    /// <param name="arguments">The node's arguments; null if the process is not a node.</param>
    public static (string Text, int ExitCode)? Explain(Exception error, NodeArguments? arguments)
    {
        var environment = Environment.GetEnvironmentVariables();
        // An aggregate's message only repeats its inner exception's.
        while (error is AggregateException { InnerException: { } inner })
            error = inner;
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case HoconException:
                    return (cause.Message, ExitCodes.Configuration);
                case NodeSettingsException or ConfigurationException when arguments is not null:
                    var located = HostConfiguration.Locate(cause.Message, arguments, environment);
                    return (ContainerAdvice.AddTo(located, cause, environment), ExitCodes.Configuration);
                case NodeSettingsException:
                    return (ContainerAdvice.AddTo(cause.Message, cause, environment), ExitCodes.Configuration);
                case DataFolderException:
                    return (ContainerAdvice.AddTo(cause.Message, cause, environment), ExitCodes.Data);
                case FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException:
                    return ($"can't read {arguments?.ConfigFile}: {cause.Message}", ExitCodes.Configuration);
                case SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }:
                    return ($"a port is taken: {error.Message} "
                        + "Choose another with --gateway-port or --remoting-port, or 0 for any free port.",
                        ExitCodes.Bind);
                case SocketException:
                    return ($"can't listen: {error.Message}", ExitCodes.Bind);
            }
        }
        return null;
    }
}
