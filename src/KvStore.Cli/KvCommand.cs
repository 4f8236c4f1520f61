using System.Reflection;
using System.Text;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Backup;
using KvStore.Cli.Certificates;
using KvStore.Cli.Doctor;
using KvStore.Cli.Errors;
using KvStore.Cli.Export;
using KvStore.Cli.Export.Follow;
using KvStore.Cli.Import;
using KvStore.Cli.Import.Follow;
using KvStore.Cli.Printing;
using KvStore.Cli.Proxy;
using KvStore.Cli.Sessions;
using KvStore.Cli.Shards;
using KvStore.Cli.Verbs;
using KvStore.Cli.Verify;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli;

/// <summary>
/// The program: reads the command line, and runs one command, a session, or a verb of the cluster or the data.
/// </summary>
internal static class KvCommand
{
    /// <summary>Runs the program and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] words, Terminal terminal)
    {
        terminal.Mask = new PasswordMask(words);
        CommandLine line;
        try
        {
            line = CommandLine.Parse(words);
        }
        catch (UsageException error)
        {
            terminal.WriteError($"kv: {error.Message} (see kv --help)");
            terminal.Suggest(error.Suggestion);
            return ExitCode.Usage;
        }
        if (line.Help || line.Version)
        {
            terminal.WriteOutput(Encoding.UTF8.GetBytes(line.Help ? HelpText.Usage : $"kv {Version}\n"));
            return ExitCode.Ok;
        }
        return await RunAsync(line, terminal);
    }

    /// <summary>Runs a command, a session or a verb, and returns the exit code.</summary>
    private static async Task<int> RunAsync(CommandLine line, Terminal terminal)
    {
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
        catch (BackupRefusedException error)
        {
            return ReplyOutput.Print(error.Reply, line, terminal);
        }
        catch (Exception error)
            when (error is NoConnectionException or InvalidReplyException or BackupInterruptedException)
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
            return ReplyOutput.Print(error.Reply, line, terminal);
        }
        catch (Exception error)
            when (error is FailedException or BackupException or IOException or UnauthorizedAccessException)
        {
            terminal.WriteError($"kv: {error.Message}");
            return ExitCode.ErrorReply;
        }
        catch (OutOfMemoryException)
        {
            terminal.WriteError("kv: out of memory; a line or a value is too large for the memory that kv may use");
            return ExitCode.ErrorReply;
        }
    }

    private static string Version =>
        typeof(KvCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    private static Task<int> RunDataAsync(CommandLine line, Terminal terminal) => line.Data!.Verb switch
    {
        "doctor" => new DoctorCommand(line, terminal).RunAsync(),
        "verify" => new VerifyCommand(line, terminal).RunAsync(),
        "repair" => new RepairCommand(line, terminal).RunAsync(),
        "backup" => new BackupCommand(line, terminal).RunAsync(),
        "history" when line.Data.Flags.Contains("--purge") => new PurgeCommand(line, terminal).RunAsync(),
        "history" => new HistoryCommand(line, terminal).RunAsync(),
        "restore" when line.Data.Options.Contains("--until") => new UndoCommand(line, terminal).RunAsync(),
        "restore" => new RestoreCommand(line, terminal).RunAsync(),
        "import" when FollowVerbs.AreMeant(line.Data) => FollowVerbs.RunAsync(line, terminal),
        "import" => new ImportCommand(line, terminal).RunAsync(),
        "export" when ExportVerbs.AreMeant(line.Data) => ExportVerbs.RunAsync(line, terminal),
        "export" => new ExportCommand(line, terminal).RunAsync(),
        "forget" => new DiscardCommands(line, terminal).ForgetAsync(),
        "keep" => new DiscardCommands(line, terminal).KeepAsync(),
        "replicas" => new ReplicasCommand(line, terminal).RunAsync(),
        "watch" => new WatchCommand(line, terminal).RunAsync(),
        "proxy" => new ProxyCommand(line, terminal).RunAsync(),
        "voters" => new VotersCommand(line, terminal).RunAsync(),
        "shards" when line.Data.Words.Count > 0 => new PinCommand(line, terminal).RunAsync(),
        "shards" => new ShardsCommand(line, terminal).RunAsync(),
        "rebalance" => new RebalanceCommand(line, terminal).RunAsync(),
        "actor" or "remote" or "log" => new NodeCommands(line, terminal).RunAsync(),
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
        return ReplyOutput.Print(await connection.SendAsync(line.Command), line.Command, line, terminal);
    }
}
