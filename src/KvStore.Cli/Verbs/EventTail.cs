using System.Globalization;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Follows a node's numbered events, also through its restarts.</summary>
/// <param name="line">The command line.</param>
/// <param name="terminal">Where to print.</param>
/// <param name="command">Returns the events after the number that is appended to it.</param>
/// <param name="format">Returns an event as a line.</param>
internal sealed class EventTail(CommandLine line, Terminal terminal, string[] command, Func<Reply, string> format)
{
    /// <summary>The polling interval: short enough to look immediate, and no real load for a node.</summary>
    private static readonly TimeSpan TailInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How often tail looks whether a node that is gone is back.</summary>
    private static readonly TimeSpan ReturnInterval = TimeSpan.FromSeconds(1);

    /// <summary>How many events that have been already tail begins with, as the shell's tail does.</summary>
    private const int TailBegins = 10;

    // The last event that tail has printed. A node that was started again counts from 1, so that the time counts then.
    private (long Number, long AtMs) _seen;

    // A node that can't be reached at the beginning is a mistake; later it is what tail is there to show.
    public async Task<int> RunAsync()
    {
        var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var isNew = true;
        while (true)
        {
            try
            {
                using (connection)
                    return await FollowAsync(connection, isNew);
            }
            catch (NoConnectionException)
            {
                terminal.WriteError($"kv: lost the connection to {line.Endpoint}; waiting for it");
            }
            connection = await ReturnAsync();
            terminal.WriteError($"kv: connected to {connection.Address} again");
            isNew = false;
        }
    }

    private async Task<NodeConnection> ReturnAsync()
    {
        while (true)
        {
            await terminal.Pause(ReturnInterval);
            try
            {
                return await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
            }
            catch (NoConnectionException)
            {
                // Not yet.
            }
        }
    }

    // Returns when the node refuses.
    private async Task<int> FollowAsync(NodeConnection connection, bool isNew)
    {
        var reply = await EventsAsync(connection, since: 0);
        if (!reply.IsError)
        {
            var events = reply.Field("events").Items;
            Print(isNew ? events.TakeLast(TailBegins) : events.Where(change => change.Number("at-ms") > _seen.AtMs));
        }
        while (!reply.IsError)
        {
            _seen.Number = reply.Number("last");
            await terminal.Pause(TailInterval);
            reply = await EventsAsync(connection, _seen.Number);
            if (reply.IsError)
                break;
            var events = reply.Field("events").Items;
            var missed = events.Count > 0 ? events[0].Number("number") - _seen.Number - 1 : 0;
            if (missed > 0)
                terminal.WriteError($"kv: {missed} events were missed: the node keeps only the most recent ones");
            Print(events);
        }
        return ReplyOutput.Print(reply, line, terminal);
    }

    private Task<Reply> EventsAsync(NodeConnection connection, long since) =>
        connection.SendAsync([.. command, since.ToString(CultureInfo.InvariantCulture)]);

    public void Print(IEnumerable<Reply> events)
    {
        foreach (var change in events)
        {
            if (line.Json)
                ReplyOutput.Print(change, line, terminal);
            else
                terminal.WriteLine(format(change));
            _seen.AtMs = change.Number("at-ms");
        }
    }
}
