using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Wire;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

/// <summary>Makes a node's outbound connections. Used on its <see cref="ControlLoop"/>.</summary>
internal sealed class PeerDialer(Address self, TransportContext context)
{
    /// <summary>Far more than a cluster has; the history is forgotten beyond it.</summary>
    private const int MaxRememberedPeers = 1024;

    /// <summary>Outside messages in flight. A node sends eight probes a round, and one move to each member.</summary>
    private const int MaxOutsideCalls = 256;

    /// <summary>A proxy that restarts may listen again at once, and a dead peer's last messages may be late.</summary>
    private static readonly int[] ProbeDelaysMs = [50, 50, 100];

    private readonly Dictionary<Address, (bool WasConnected, string? LastFailure)> _history = [];
    private int _outsideCalls;

    /// <summary>Opens the connections of an association.</summary>
    /// <exception cref="IOException">The peer can't be reached or refuses this node; the log says why.</exception>
    public async Task<OutboundConnections> OpenAsync(Address peer, CancellationToken cancellation)
    {
        var identity = new PeerIdentity(self, RandomNumberGenerator.GetInt32(1, int.MaxValue));
        PeerConnection? control = null, data = null;
        try
        {
            control = await CallAsync(new Hello(Channel.Control, identity, peer), cancellation);
            data = await CallAsync(new Hello(Channel.Data, identity, peer), cancellation);
            var lifeline = await CallAsync(new Hello(Channel.Outside, identity, peer), cancellation);
            Record(peer, failure: null);
            return new(control, data, lifeline);
        }
        catch (Exception error) when (IsCallFailure(error))
        {
            if (control is not null)
                await control.DisposeAsync();
            if (data is not null)
                await data.DisposeAsync();
            if (error is not (SocketException or OperationCanceledException))
                context.CountFailure(error);
            var reason = error is OperationCanceledException ? "no answer in time" : error.Message;
            if (!cancellation.IsCancellationRequested)
                Record(peer, reason);
            throw new IOException(reason, error);
        }
    }

    /// <summary>Sends one message outside of all associations, and so past Akka's quarantine. It may be lost.</summary>
    public async Task TellOutsideAsync(Address peer, byte[] content, CancellationToken cancellation)
    {
        try
        {
            if (++_outsideCalls > MaxOutsideCalls)
                return;
            var hello = new Hello(Channel.Outside, new PeerIdentity(self, Uid: 0), peer);
            await using var connection = await CallAsync(hello, cancellation);
            connection.Sender.Send(content);
            connection.Sender.Close();
            await ControlLoop.WaitAsync(connection.Sender.Ended, context.Settings.FlushOnClose, cancellation);
        }
        catch (Exception error) when (IsCallFailure(error))
        {
            // Most probes go to addresses where no node listens any more.
        }
        finally
        {
            _outsideCalls--;
        }
    }

    /// <summary>Calls a peer a few times, until it answers, and reports each refused connection.</summary>
    public async Task ProbeAsync(Address peer, Action<Address> onRefused, CancellationToken cancellation)
    {
        foreach (var delayMs in ProbeDelaysMs)
        {
            try
            {
                await ControlLoop.DelayAsync(TimeSpan.FromMilliseconds(delayMs), cancellation);
                var hello = new Hello(Channel.Outside, new PeerIdentity(self, Uid: 0), peer);
                await using var connection = await CallAsync(hello, cancellation);
                return;
            }
            catch (Exception error) when (IsCallFailure(error))
            {
                if (error is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                    onRefused(peer);
            }
        }
    }

    private static bool IsCallFailure(Exception error) => error is SocketException or IOException
        or OperationCanceledException or AuthenticationException or RefusedException or FormatException
        or ProtocolVersionException or ArgumentException;

    // A peer that is started at the same time listens in a moment. Akka keeps the messages for it meanwhile, and would
    // drop them after a failure.
    private async Task<PeerConnection> CallAsync(Hello hello, CancellationToken cancellation)
    {
        var settings = context.Settings;
        using var calling = new Deadline(settings.ConnectTimeout, cancellation);
        using var dialling = new Deadline(settings.DialTimeout, calling.Token);
        SocketException? refusal = null;
        while (true)
        {
            try
            {
                var network = await ConnectAsync(hello.Target, dialling.Token);
                var call = await ControlLoop.HandshakeAsync(
                    network, () => PeerCall.OpenAsync(settings, hello, network, calling.Token));
                var counters = context.Peers.CountersOf(hello.Target, hello.Channel);
                return new PeerConnection(network, call.Stream, call.Reader, context, counters);
            }
            catch (SocketException error) when (hello.Channel == Channel.Control)
            {
                refusal = error;
                await ControlLoop.DelayAsync(settings.ReconnectMin, dialling.Token);
            }
            catch (OperationCanceledException) when (refusal is not null && !calling.Token.IsCancellationRequested)
            {
                // The time for dialling is over, and the refusal says more than that.
                throw refusal;
            }
        }
    }

    // Tries the host's addresses in turn.
    private async Task<PolledStream> ConnectAsync(Address peer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        SocketException? failure = null;
        foreach (var address in await ControlLoop.ResultAsync(HostNames.ResolveAsync(peer.Host!), cancellation))
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
                continue;
            try
            {
                return (PolledStream)await TcpStreams.ConnectAsync(context.Settings, async socket =>
                {
                    await PolledSockets.ConnectAsync(socket, new IPEndPoint(address, peer.Port ?? 0), cancellation);
                    return new PolledStream(socket, ControlLoop.Current);
                });
            }
            catch (SocketException error)
            {
                failure = error;
            }
        }
        throw failure ?? new SocketException((int)SocketError.NoData);
    }

    // A failure is logged when it differs from the last one, since Akka tries again several times a second.
    private void Record(Address peer, string? failure)
    {
        if (_history.Count >= MaxRememberedPeers)
            _history.Clear();
        var (wasConnected, lastFailure) = _history.GetValueOrDefault(peer);
        if (failure is null)
            context.Peers.CountersOf(peer, Channel.Control).AddConnect(again: wasConnected);
        else if (failure != lastFailure && !context.WarnOfPeer(peer, $"can't connect: {failure}"))
            return;
        _history[peer] = (wasConnected || failure is null, failure);
    }
}

/// <summary>The connections of an outbound association. The last is its <see cref="Transport.Lifeline"/>.</summary>
internal sealed record OutboundConnections(PeerConnection Control, PeerConnection Data, PeerConnection Lifeline);
