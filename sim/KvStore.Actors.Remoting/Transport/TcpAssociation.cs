namespace KvStore.Actors.Remoting;

/// <summary>The two channels to one node.</summary>
internal sealed class TcpAssociation : IAssociation
{
    private readonly TcpTransport _transport;
    private readonly TcpChannel _data;
    private readonly TcpChannel _control;

    public TcpAssociation(TcpTransport transport, Address remote)
    {
        _transport = transport;
        Remote = remote;
        _data = new TcpChannel(transport, remote, Channel.Data);
        _control = new TcpChannel(transport, remote, Channel.Control);
    }

    public Address Remote { get; }

    public PeerIdentity? Peer => _control.Peer ?? _data.Peer;

    public WriteResult Write(
        Channel channel,
        string recipient,
        string? sender,
        int serializerId,
        string manifest,
        ReadOnlySpan<byte> payload)
    {
        var result = (channel == Channel.Control ? _control : _data)
            .Write(recipient, sender, serializerId, manifest, payload);
        if (result == WriteResult.TooLarge)
            _transport.Counters.AddTooLarge();
        if (result != WriteResult.Queued)
            _transport.Counters.AddDropped(1);
        return result;
    }

    public void Disconnect(string reason)
    {
        _data.Disconnect(reason);
        _control.Disconnect(reason);
    }

    public Task CloseAsync(TimeSpan flush) => Task.WhenAll(_data.CloseAsync(flush), _control.CloseAsync(flush));
}
