using System.Buffers;
using System.Reflection;
using System.Text;
using KvStore.Cli.Backup;
using KvStore.Cli.Certificates;
using KvStore.Cli.Printing;
using KvStore.Cli.Verify;
using KvStore.Client;
using KvStore.Commands.Hints;

namespace KvStore.Cli;

/// <summary>
/// The program: reads the command line, and runs one command, a session, or a verb of the cluster or the data.
/// </summary>
internal static class KvCommand
{
    /// <summary>Runs the program and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] words, Terminal terminal)
    {
        CommandLine line;
        try
        {
            line = CommandLine.Parse(words);
        }
        catch (UsageException error)
        {
            terminal.WriteError($"kv: {error.Message} (see kv --help)");
            return ExitCode.Usage;
        }
        if (line.Help || line.Version)
        {
            terminal.WriteOutput(Encoding.UTF8.GetBytes(line.Help ? HelpText.Usage : $"kv {Version}\n"));
            return ExitCode.Ok;
        }
        try
        {
            if (line.Cluster is not null)
                return await new ClusterCommand(line, terminal).RunAsync();
            if (line.Data is not null)
                return await RunDataAsync(line, terminal);
            return line.Command.Count > 0
                ? await RunOneAsync(line, terminal)
                : await new Session(line, terminal).RunAsync();
        }
        catch (NoConnectionException error)
        {
            terminal.WriteError($"kv: {error.Message}");
            return ExitCode.NoConnection;
        }
        catch (UsageException error)
        {
            terminal.WriteError($"kv: {error.Message}");
            return ExitCode.Usage;
        }
        catch (RefusedException error)
        {
            return Print(error.Reply, line, terminal);
        }
        catch (Exception error) when (error is FailedException or IOException or UnauthorizedAccessException)
        {
            terminal.WriteError($"kv: {error.Message}");
            return ExitCode.ErrorReply;
        }
    }

    /// <summary>Prints a reply where it belongs, and returns the exit code that it means.</summary>
    public static int Print(Reply reply, CommandLine line, Terminal terminal)
    {
        var text = new ArrayBufferWriter<byte>();
        if (line.Json)
            JsonPrinter.Write(text, reply);
        else
            ReplyPrinter.Write(text, reply);
        if (reply.IsError && !line.Json)
            terminal.WriteError(text.WrittenSpan);
        else
            terminal.WriteOutput(text.WrittenSpan);
        return reply.IsError ? ExitCode.ErrorReply : ExitCode.Ok;
    }

    /// <summary>As above, and after an error a hint on how <paramref name="command"/> was typed.</summary>
    public static int Print(Reply reply, IReadOnlyList<byte[]> command, CommandLine line, Terminal terminal)
    {
        var exitCode = Print(reply, line, terminal);
        if (reply.IsError && !line.Json && TypingHints.For(reply.ToString(), command) is { } hint)
            terminal.WriteError($"kv: {hint}");
        return exitCode;
    }

    private static string Version =>
        typeof(KvCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    private static Task<int> RunDataAsync(CommandLine line, Terminal terminal) => line.Data!.Verb switch
    {
        "verify" => new VerifyCommand(line, terminal).RunAsync(),
        "repair" => new RepairCommand(line, terminal).RunAsync(),
        "backup" => new BackupCommand(line, terminal).RunAsync(),
        "restore" => new RestoreCommand(line, terminal).RunAsync(),
        "forget" => new DiscardCommands(line, terminal).ForgetAsync(),
        "keep" => new DiscardCommands(line, terminal).KeepAsync(),
        "replicas" => new ReplicasCommand(line, terminal).RunAsync(),
        "voters" => new VotersCommand(line, terminal).RunAsync(),
        "certs" => Task.FromResult(RunCertificates(line.Data.Words, terminal)),
        _ => new ConflictsCommand(line, terminal).RunAsync(),
    };

    private static int RunCertificates(IReadOnlyList<string> words, Terminal terminal)
    {
        var now = TimeProvider.System.GetUtcNow();
        if (words[0] == "show")
        {
            var (text, areValid) = CertificateFiles.Show(words.Skip(1), now);
            terminal.WriteLine(text);
            return areValid ? ExitCode.Ok : ExitCode.ErrorReply;
        }
        string[] hosts = [.. words.Skip(2)];
        if (words[0] != "create" || hosts.Length == 0)
            throw new UsageException($"certs takes {DataArguments.Verbs["certs"].Takes}");
        if (Array.Find(hosts, static host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } wrong)
            throw new UsageException($"'{wrong}' is not a host name or address");
        terminal.WriteLine(CertificateFiles.Create(words[1], hosts, now));
        return ExitCode.Ok;
    }

    private static async Task<int> RunOneAsync(CommandLine line, Terminal terminal)
    {
        using var connection = await NodeConnection.OpenAsync(line);
        if (SubscriberCommand.Is(line.Command))
            return await SubscriberCommand.RunAsync(connection, line.Command, line, terminal);
        return Print(await connection.SendAsync(line.Command), line.Command, line, terminal);
    }
}
