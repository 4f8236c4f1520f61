using System.Globalization;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Cli.Sessions;
using KvStore.Client;

namespace KvStore.Cli.Verbs;

/// <summary><c>kv watch</c>: prints the changes of keys until it is interrupted, also through restarts.</summary>
internal sealed class WatchCommand(CommandLine line, Terminal terminal)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly DataArguments _data = line.Data!;
    private string _cursor = "";

    public async Task<int> RunAsync()
    {
        var (given, lists) = (_data.Options["--cursor"].LastOrDefault(), _data.Flags.Contains("--list"));
        if (given is not null && lists)
            throw new UsageException("watch takes --list or --cursor, not both");
        _cursor = given ?? (lists ? "0" : "$");
        var (hasConnected, isConnected) = (false, false);
        while (true)
        {
            try
            {
                using var connection = await NodeConnection.OpenAsync(line);
                hasConnected = isConnected = true;
                return ReplyOutput.Print(await FollowAsync(connection), line, terminal);
            }
            catch (NoConnectionException) when (hasConnected)
            {
                if (isConnected)
                    terminal.WriteError($"kv: lost the connection to {line.Endpoint}; waiting for it");
                isConnected = false;
                await terminal.Pause(RetryPause);
            }
        }
    }

    // Returns the error that ends the watch.
    private async Task<Reply> FollowAsync(NodeConnection connection)
    {
        if (_data.Number("--db")?.ToString(CultureInfo.InvariantCulture) is { } database
            && await connection.SendAsync("SELECT", database) is { IsError: true } refusal)
            return refusal;
        var prefix = _data.Words.Count > 0 ? _data.Words[0] : "";
        while (true)
        {
            var reply = await connection.SendAsync("KVWATCH", prefix, _cursor, "BLOCK", "1000");
            switch (reply.IsError ? reply.ToString().Split(' ')[0] : null)
            {
                case null:
                    Print(reply);
                    _cursor = reply.Items[0].Value.ToString();
                    break;
                case ("NOHISTORY" or "FLUSHED") and var code:
                    terminal.WriteLine(line.Json ? $$"""{"reset":"{{code}}"}""" : $"reset {code}");
                    _cursor = "0";
                    break;
                case "ERR" when reply.ToString().Contains("may or may not have been", StringComparison.Ordinal):
                case "TRYAGAIN" or "LOADING" or "CLUSTERDOWN" or "TIMEOUT" or "BUSY":
                    terminal.WriteError($"kv: {reply}");
                    await terminal.Pause(RetryPause);
                    break;
                default:
                    return reply;
            }
        }
    }

    private void Print(Reply page)
    {
        // A stored cursor must advance while only other keys change, or it would leave the history.
        if (line.Json && (page.Items[2].Items.Count > 0 || page.Items[0].Value != _cursor))
        {
            ReplyOutput.Print(page, line, terminal);
            return;
        }
        foreach (var change in page.Items[2].Items)
            terminal.WriteOutput(SubscriberCommand.Line(change));
    }
}
