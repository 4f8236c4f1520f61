using System.Security.Authentication;

namespace KvStore.Engine.Wire;

/// <summary>
/// A connection during its handshake, from either end. Where the cluster has a secret, each end proves that it knows
/// it, and neither believes or tells anything before:
/// <code>
/// caller                        listener
/// Hello                →
///                      ←        Challenge
/// Challenge, Proof     →
///                      ←        Accept, Proof
/// </code>
/// A proof covers every byte that both have sent so far, from addresses and uids to the random numbers of both. So it
/// holds on this connection, in this direction and for these two processes, and one that was overheard is worth nothing
/// on another. The listener answers with the secret that the caller has proven, which may be its accepted one.
/// A listener without a secret may ask for a <see cref="PeerPassword"/> in the same way.
/// </summary>
internal sealed class HandshakeStream(
    Stream stream, FrameReader reader, ClusterSecret? secret, PeerPassword? password = null)
{
    private const string PeerLacksSecret = "this node has a cluster secret, but the peer has none";

    private readonly ByteWriter _said = new(capacity: 0);
    private bool _isProven = secret is null && password?.Salt is null;

    // The key of this connection's proofs, and its salt if it comes from the password.
    private ClusterSecret? _key;
    private byte[]? _salt;

    private string KeyName => _salt is null ? "secret" : "password";

    /// <summary>The caller's side, up to the answer.</summary>
    /// <exception cref="AuthenticationException">The two do not know the same secret.</exception>
    public async ValueTask<HandshakeReply> CallAsync(Hello hello, CancellationToken cancellation)
    {
        await SayAsync(Handshake.Write(hello), cancellation);
        var answer = await HearAsync(cancellation);
        var isAsked = answer[0] == (byte)FrameKind.Challenge;
        if (isAsked)
        {
            _salt = Handshake.ReadListenersChallenge(answer);
            _key = ChooseKey();
            await SayAsync(Handshake.WriteChallenge(), cancellation);
            await ProveAsync(HandshakeEnd.Caller, cancellation);
            answer = await HearVerdictAsync(cancellation);
        }
        var reply = Handshake.ReadReply(answer);
        if ((secret is null && !isAsked) || reply.Accepted is null)
            return reply;
        if (!isAsked)
            throw new AuthenticationException(PeerLacksSecret);
        await CheckAsync(HandshakeEnd.Listener, cancellation);
        return reply;
    }

    /// <summary>The listener's side, until it knows who calls.</summary>
    /// <exception cref="AuthenticationException">The caller did not prove that it knows the secret.</exception>
    public async ValueTask<Hello> ListenAsync(CancellationToken cancellation)
    {
        var hello = Handshake.ReadHello(await HearAsync(cancellation));
        if (_isProven)
            return hello;
        _salt = secret is null ? password!.Salt : null;
        await SayAsync(Handshake.WriteChallenge(_salt), cancellation);
        try
        {
            Handshake.ReadChallenge(await HearAsync(cancellation));
            _key = ChooseKey();
            await CheckAsync(HandshakeEnd.Caller, cancellation);
        }
        catch (IOException e)
        {
            var lacked = _salt is null ? "the cluster's secret" : "this node's password, or runs an older release";
            throw new AuthenticationException($"the caller hung up: it has timed out, or does not know {lacked}", e);
        }
        _isProven = true;
        return hello;
    }

    /// <summary>The listener lets the caller in.</summary>
    public async ValueTask AcceptAsync(PeerIdentity self, CancellationToken cancellation)
    {
        await SayAsync(Handshake.WriteAccept(self), cancellation);
        if (_key is not null)
            await ProveAsync(HandshakeEnd.Listener, cancellation);
    }

    /// <summary>
    /// The listener lets the caller know why it is not let in, unless that may be anybody: strangers are told nothing.
    /// </summary>
    public ValueTask RefuseAsync(string reason, CancellationToken cancellation) =>
        _isProven ? SayAsync(Handshake.WriteRefuse(reason), cancellation) : ValueTask.CompletedTask;

    // A node with a secret never falls back to the password, which is weaker.
    private ClusterSecret ChooseKey() => (_salt, secret) switch
    {
        (null, null) => throw new AuthenticationException("the peer requires a cluster secret, but this node has none"),
        (null, { } own) => own,
        ({ } salt, null) => password?.SecretFor(salt) ?? throw new AuthenticationException(
            "the peer requires its password (kv.clients.password), but this node has none"),
        _ => throw new AuthenticationException(PeerLacksSecret),
    };

    private ValueTask ProveAsync(HandshakeEnd end, CancellationToken cancellation) =>
        SayAsync(Handshake.WriteProof(_key!.Prove(end, _said.Bytes)), cancellation);

    private async ValueTask CheckAsync(HandshakeEnd end, CancellationToken cancellation)
    {
        var said = _said.ToArray();
        var proof = Handshake.ReadProof(await HearAsync(cancellation));
        if (end == HandshakeEnd.Caller && secret?.Accepted is { } accepted && accepted.IsProof(end, said, proof))
            _key = accepted;
        else if (!_key!.IsProof(end, said, proof))
            throw new AuthenticationException($"the {end.ToString().ToLowerInvariant()} has a different {KeyName}");
    }

    // A listener says nothing to a caller whose proof is wrong.
    private async ValueTask<byte[]> HearVerdictAsync(CancellationToken cancellation)
    {
        try
        {
            return await HearAsync(cancellation);
        }
        catch (IOException e)
        {
            var keys = _salt is null ? "cluster secrets" : "passwords";
            throw new AuthenticationException($"the peer closed the connection, probably because the {keys} differ", e);
        }
    }

    private async ValueTask SayAsync(byte[] frame, CancellationToken cancellation)
    {
        _said.Rest(frame);
        await stream.WriteAsync(frame, cancellation);
    }

    private async ValueTask<byte[]> HearAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (reader.TryRead(out var frame))
            {
                _said.Int32(frame.Length);
                _said.Rest(frame);
                return frame.ToArray();
            }
            var count = await stream.ReadAsync(reader.Room(), cancellation);
            if (count == 0)
                throw new IOException("The peer closed the connection during the handshake.");
            reader.Received(count);
        }
    }
}
