using System.Globalization;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Cli.Sessions;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary><c>kv watch</c>: prints the changes of keys until it is interrupted, at any node that can.</summary>
internal sealed class WatchCommand(CommandLine line, Terminal terminal)
{
    /// <summary>An idle watch learns of new nodes once a minute.</summary>
    private const int CallsPerListing = 60;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly DataArguments _data = line.Data!;
    private readonly WatchNodes _nodes = new(line.Endpoint!, terminal.ProbeTimeout);
    private string _cursor = "";

    private string Prefix => _data.Words.Count > 0 ? _data.Words[0] : "";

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
                using var connection = await NodeConnection.OpenAsync(line.At(_nodes.Current));
                hasConnected = isConnected = true;
                if (await FollowAsync(connection) is { } error)
                    return ReplyOutput.Print(error, line, terminal);
            }
            catch (NoConnectionException) when (hasConnected)
            {
                if (isConnected)
                    terminal.WriteError($"kv: lost the connection to {_nodes.Current}; waiting for it");
                isConnected = false;
                await terminal.Pause(RetryPause);
                await TryMoveAsync();
            }
        }
    }

    // Returns the error that ends the watch; null if it goes on at another node.
    private async Task<Reply?> FollowAsync(NodeConnection connection)
    {
        if (_data.Number("--db")?.ToString(CultureInfo.InvariantCulture) is { } database
            && await connection.SendAsync("SELECT", database) is { IsError: true } refusal)
            return refusal;
        for (var calls = 0L; ; calls++)
        {
            if (calls % CallsPerListing == 0)
                await _nodes.LearnAsync(connection);
            var reply = await connection.SendAsync("KVWATCH", Prefix, _cursor, "BLOCK", "1000");
            if (!reply.IsError)
            {
                Print(reply);
                _cursor = reply.Items[0].Value.ToString();
                continue;
            }
            var error = new KvErrorException(reply);
            var (code, remedy) = (error.Code, WatchErrors.RemedyFor(error));
            if (remedy == WatchRemedy.None)
                return reply;
            if (remedy == WatchRemedy.List)
            {
                terminal.WriteLine(line.Json ? $$"""{"reset":"{{code}}"}""" : $"reset {code}");
                _cursor = "0";
                continue;
            }
            terminal.WriteError($"kv: {reply}");
            if (remedy == WatchRemedy.Move && await TryMoveAsync())
                return null;
            await terminal.Pause(RetryPause);
        }
    }

    private async Task<bool> TryMoveAsync()
    {
        var hasMoved = await _nodes.TryMoveAsync("KVWATCH", Prefix, _cursor);
        if (hasMoved)
            terminal.WriteError($"kv: continuing at {_nodes.Current}");
        return hasMoved;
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
