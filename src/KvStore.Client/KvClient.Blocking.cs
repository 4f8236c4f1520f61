using System.Diagnostics;

namespace KvStore.Client;

/// <content>Commands that wait at the node, each on a connection of its own.</content>
public sealed partial class KvClient
{
    /// <summary>
    /// Sends a blocking command. Cancellation ends the wait at the node too. If the command has taken an element by
    /// then, it returns that.
    /// </summary>
    internal Task<T> BlockAsync<T>(KvValue[] command, Func<Reply, T> convert, CancellationToken cancellation) =>
        Spans.HaveListeners
            ? Spans.OfCommandAsync(command, _options, span =>
                RouteAsync(command, client => BlockAsync(client, command, convert, span, cancellation)))
            : RouteAsync(command, client => BlockAsync(client, command, convert, span: null, cancellation));

    private async Task<T> BlockAsync<T>(
        KvClient client, KvValue[] command, Func<Reply, T> convert, Activity? span, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var request = new Command<T>(command, convert, cancellation: CancellationToken.None) { Span = span };
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token, cancellation);
        KvConnection? connection = null;
        try
        {
            connection = await client.BorrowConnectionAsync(cancellation).ConfigureAwait(false);
            either.Token.ThrowIfCancellationRequested();
            if (!connection.TrySend(request))
                request.Fail(new KvConnectionException($"lost the connection to {connection.Endpoint}"));
            using var closing = either.Token.UnsafeRegister(static c => ((KvConnection)c!).Withdraw(), connection);
            return await request.Task.ConfigureAwait(false);
        }
        catch (Exception error) when (either.IsCancellationRequested
            && error is KvConnectionException or KvReplyLostException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new ObjectDisposedException("the client was disposed of while the command waited", error);
        }
        finally
        {
            client.HasWritten = true;
            if (either.IsCancellationRequested)
                connection?.Dispose();
            else if (connection is not null)
                client.SpareConnections.Return(connection, needsReset: false);
        }
    }
}
