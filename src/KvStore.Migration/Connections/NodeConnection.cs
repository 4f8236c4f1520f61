using System.Globalization;
using System.Text;
using System.Threading.Channels;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>
/// The client's connection as this program needs it: errors are replies, which are printed, and whatever ends a
/// connection is a line for a person.
/// </summary>
internal sealed class NodeConnection : IDisposable
{
    /// <summary>Messages that wait to be printed. When there are more, the connection is not read meanwhile.</summary>
    private const int MostMessages = 1000;

    private readonly Channel<Reply> _messages = Channel.CreateBounded<Reply>(MostMessages);
    private readonly TlsProbe _tls;
    private TimeSpan _timeout;
    private KvConnection? _connection;
    private volatile bool _takesMessages;
    private volatile bool _hasReplied;

    private NodeConnection(Endpoint endpoint, TimeSpan timeout) => (_timeout, _tls) = (timeout, new(endpoint));

    /// <summary>The address that answered, for the prompt.</summary>
    public string Address => Connection.Address;

    private KvConnection Connection => _connection!;

    /// <summary>Connects to the first address of the host that answers, IPv4 before IPv6.</summary>
    /// <exception cref="NoConnectionException">None did in time.</exception>
    public static async Task<NodeConnection> OpenAsync(Endpoint endpoint, TimeSpan timeout)
    {
        var node = new NodeConnection(endpoint, timeout);
        try
        {
            node._connection = await KvConnection.OpenAsync(
                new KvEndpoint(endpoint.Host, endpoint.Port), endpoint.Access.Options(timeout), node.OnMessageAsync);
        }
        catch (KvConnectionException error)
        {
            // .NET has only these words for an answer that is not TLS.
            throw new NoConnectionException(error.Message.Contains("corrupted frame", StringComparison.Ordinal)
                ? $"{endpoint} does not answer in TLS; name its TLS port, or connect without TLS"
                : error.Message);
        }
        _ = node.EndMessagesAsync();
        if (endpoint.Access.Password is not null)
            await node.LogInAsync(endpoint);
        return node;
    }

    /// <summary>Connects for a person's commands, with the level and the database that the options name.</summary>
    /// <exception cref="NoConnectionException">No address answered in time.</exception>
    /// <exception cref="RefusedException">The node refuses the level or the database.</exception>
    public static async Task<NodeConnection> OpenAsync(ConnectOptions options)
    {
        var node = await OpenAsync(options.Endpoint!, options.Timeout);
        try
        {
            if (options.Consistency is { } level)
                await node.ChooseAsync("CONSISTENCY", level.ToString());
            if (options.Database is > 0 and var database)
                await node.ChooseAsync("SELECT", database.ToString(CultureInfo.InvariantCulture));
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Waits longer for each later reply.</summary>
    public void ExtendTimeout(TimeSpan more) => _timeout += more;

    /// <summary>Sends one command and returns its reply. Others may be sent before it has come.</summary>
    /// <exception cref="NoConnectionException">The connection broke, or no reply came in time.</exception>
    public Task<Reply> SendAsync(IReadOnlyList<byte[]> command) => SendAsync(command, TimeSpan.Zero);

    /// <summary>Sends a command whose reply may take longer than the timeout.</summary>
    /// <exception cref="NoConnectionException">The connection broke, or no reply came in time.</exception>
    public async Task<Reply> SendAsync(IReadOnlyList<byte[]> command, TimeSpan moreTime)
    {
        KvValue[] words = [.. command];
        var blocksFor = BlockingTime.Of(words);
        var timeout = blocksFor == Timeout.InfiniteTimeSpan ? blocksFor : _timeout + blocksFor + moreTime;
        try
        {
            var reply = await Connection.ExecuteAsync(words).WaitAsync(timeout);
            _hasReplied = true;
            return reply;
        }
        catch (KvErrorException error)
        {
            _hasReplied = true;
            return error.Reply;
        }
        catch (KvException error)
        {
            if (!_hasReplied && await _tls.IsMissingAsync())
                throw new NoConnectionException($"{Connection.Endpoint} expects TLS; add --tls, or use rediss://");
            throw new NoConnectionException(error.Message);
        }
        catch (TimeoutException)
        {
            throw new NoConnectionException(
                $"no reply from {Connection.Endpoint} within {timeout.TotalSeconds:0.###} s");
        }
    }

    /// <summary>Sends a request that encodes its commands and collects their replies itself.</summary>
    public void Send(Request request)
    {
        if (!Connection.TrySend(request))
            request.Fail(new KvConnectionException($"lost the connection to {Connection.Endpoint}"));
    }

    /// <summary>Sends a command that subscribes; <see cref="ReceiveAsync"/> has what follows the answer.</summary>
    /// <exception cref="NoConnectionException">The connection broke, or no answer came in time.</exception>
    public Task<Reply> SubscribeAsync(IReadOnlyList<byte[]> command)
    {
        _takesMessages = true;
        return SendAsync(command);
    }

    /// <summary>Waits for the next message, for as long as it takes.</summary>
    /// <exception cref="NoConnectionException">The connection broke.</exception>
    public async Task<Reply> ReceiveAsync()
    {
        try
        {
            return await _messages.Reader.ReadAsync();
        }
        catch (ChannelClosedException error)
        {
            throw new NoConnectionException(error.InnerException?.Message ?? error.Message);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _connection?.Dispose();

    private async Task ChooseAsync(string command, string choice)
    {
        var reply = await SendAsync([Encoding.ASCII.GetBytes(command), Encoding.ASCII.GetBytes(choice)]);
        if (reply.IsError)
            throw new RefusedException(reply);
    }

    private async Task LogInAsync(Endpoint endpoint)
    {
        try
        {
            await Connection.CheckAsync().WaitAsync(_timeout);
        }
        catch (KvErrorException error) when (error.Code == "WRONGPASS")
        {
            Dispose();
            var hint = endpoint.Access.Password switch
            {
                "" => " The password is empty.",
                { } password when password.Trim() != password => " The password begins or ends with white space.",
                _ => "",
            };
            // A rejected name may be a misplaced password.
            var user = endpoint.Access.User == "default" ? "'default'" : "the given user";
            throw new NoConnectionException($"{endpoint} rejected the login of {user}: {error.Message}{hint}");
        }
        catch (Exception error) when (error is KvException or TimeoutException)
        {
            // Another answer, or none, is for the command that follows to meet.
        }
    }

    private ValueTask OnMessageAsync(Reply message) =>
        _takesMessages ? _messages.Writer.WriteAsync(message) : ValueTask.CompletedTask;

    private async Task EndMessagesAsync() => _messages.Writer.TryComplete(await Connection.Ended);
}
