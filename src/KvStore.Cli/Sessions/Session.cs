using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Lines;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Protocol.Text;

namespace KvStore.Cli.Sessions;

/// <summary>
/// Commands one a line, from a person or a pipe, quoted as in the text protocol. A person gets a prompt, HELP, and a
/// new connection when the old one is lost; a pipe ends with the first loss, since what was sent may be half done.
/// </summary>
internal sealed class Session(CommandLine line, Terminal terminal)
{
    private readonly bool _isInteractive = terminal.Prompt is not null;
    private readonly SelectedDatabase _database = new(line.Database ?? 0);
    private NodeConnection? _connection;
    private bool _hasChosenConsistency;

    /// <summary>Runs until QUIT, EXIT or the end of the input.</summary>
    public async Task<int> RunAsync()
    {
        var exitCode = ExitCode.Ok;
        using var completions = new ServerCompletions(line.Endpoint!, ServerCompletions.PersonsPatience, _database);
        var lines = terminal.Prompt?.Invoke(completions) ?? new PipedLines(terminal.Input);
        try
        {
            _connection = await NodeConnection.OpenAsync(line);
            var address = _connection.Address;
            while (await lines.ReadAsync(PromptAt(address)) is { } text)
            {
                if (!TextLine.TrySplit(text, out var command, out var fault))
                {
                    terminal.WriteError($"ERR {fault}: that line was not sent");
                    if (TypedCharacters.HintOnSpaces(text) is { } hint)
                        terminal.WriteError($"kv: {hint}");
                    exitCode = ExitCode.ErrorReply;
                }
                else if (command.Count > 0)
                {
                    if (IsWord(command[0], "QUIT"u8) || IsWord(command[0], "EXIT"u8))
                        break;
                    exitCode = Math.Max(exitCode, await ExecuteAsync(command));
                }
            }
            return _isInteractive ? ExitCode.Ok : exitCode;
        }
        finally
        {
            _connection?.Dispose();
        }
    }

    private string PromptAt(string address) =>
        _database.Number == 0 ? $"{address}> " : $"{address}[{_database.Number}]> ";

    private async Task<int> ExecuteAsync(IReadOnlyList<byte[]> command)
    {
        if (_isInteractive && IsWord(command[0], "HELP"u8))
        {
            var prefix = command.Count > 1 ? Encoding.UTF8.GetString(command[1]) : "";
            terminal.WriteOutput(Encoding.UTF8.GetBytes(HelpText.Commands(prefix)));
            return ExitCode.Ok;
        }
        if (!_isInteractive && SubscriberCommand.Is(command))
            return await SubscriberCommand.RunAsync(_connection!, command, line, terminal);
        if (!_isInteractive)
            return ReplyOutput.Print(await _connection!.SendAsync(command), command, line, terminal);
        try
        {
            if (_connection is null)
            {
                _database.ForgetTransaction();
                _connection = await NodeConnection.OpenAsync(line with { Database = _database.Number });
                var level = line.Consistency is null
                    ? "the node's default consistency level"
                    : "the level of --consistency";
                terminal.WriteError(
                    $"kv: connected to {_connection.Address} again" + (_hasChosenConsistency ? $", at {level}" : ""));
                _hasChosenConsistency = false;
            }
            if (SubscriberCommand.Is(command))
                return await SubscriberCommand.RunAsync(_connection, command, line, terminal);
            var reply = await _connection.SendAsync(command);
            _database.Observe(command, reply);
            _hasChosenConsistency |= command.Count > 1 && IsWord(command[0], "CONSISTENCY"u8);
            if (reply.Items.Count == 0
                && reply.Kind is ReplyKind.Array or ReplyKind.Map or ReplyKind.Set
                && !line.Json)
                terminal.WriteOutput("(empty)\n"u8);
            var exitCode = ReplyOutput.Print(reply, command, line, terminal);
            if (reply.IsError && FindShellCommand(command) is { } shellCommand)
                terminal.WriteError($"kv: run this from a shell: '{shellCommand} --at {_connection.Address}'");
            return exitCode;
        }
        catch (RefusedException error)
        {
            return ReplyOutput.Print(error.Reply, line, terminal);
        }
        catch (NoConnectionException error)
        {
            _connection?.Dispose();
            _connection = null;
            terminal.WriteError($"kv: {error.Message}; the next command connects again");
            return ExitCode.NoConnection;
        }
    }

    /// <summary>What <c>kv</c> does by itself no node knows, and people type it at the prompt.</summary>
    private static string? FindShellCommand(IReadOnlyList<byte[]> command)
    {
        var words = command.Select(Encoding.UTF8.GetString).SkipWhile(static word => word == "kv").ToArray();
        var isVerb = words is ["cluster", var verb, ..]
            ? ClusterArguments.Verbs.ContainsKey(verb)
            : words.Length > 0 && DataArguments.Begin(words);
        return isVerb ? $"kv {string.Join(' ', words)}" : null;
    }

    private static bool IsWord(byte[] argument, ReadOnlySpan<byte> word) => Ascii.EqualsIgnoreCase(argument, word);
}
