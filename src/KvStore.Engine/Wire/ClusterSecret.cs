using System.Security.Cryptography;
using System.Text;

namespace KvStore.Engine.Wire;

/// <summary>Which end of a connection proves that it knows the secret.</summary>
internal enum HandshakeEnd : byte
{
    /// <summary>The one that connected.</summary>
    Caller,

    /// <summary>The one that was connected to.</summary>
    Listener,
}

/// <summary>
/// What every node of a cluster knows and no other program does. It is never sent and never shown: a node proves that
/// it knows it by a keyed hash of what was said on the connection.
/// </summary>
internal sealed class ClusterSecret
{
    /// <summary>
    /// Who has seen one proof can try out secrets without asking a node again, so that a password would not do: 32
    /// characters are 128 bits in hexadecimal.
    /// </summary>
    public const int MinCharacters = 32;

    /// <summary>The bytes of a proof.</summary>
    public const int ProofBytes = HMACSHA256.HashSizeInBytes;

    private readonly byte[] _key;

    /// <summary>Takes the secret over.</summary>
    /// <exception cref="ConfigurationException">It is too short.</exception>
    public ClusterSecret(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length < MinCharacters)
            throw new ConfigurationException(
                $"The secret has {text.Length} characters, and needs at least {MinCharacters} random ones.");
        _key = Encoding.UTF8.GetBytes(text);
    }

    /// <summary>A second secret that callers may prove instead, while the cluster changes its secret.</summary>
    public ClusterSecret? Accepted { get; init; }

    // The secret may serve elsewhere too, and a proof of one end must be none of the other.
    private static ReadOnlySpan<byte> CallerLabel => "kvstore peer handshake 1: caller\0"u8;

    private static ReadOnlySpan<byte> ListenerLabel => "kvstore peer handshake 1: listener\0"u8;

    /// <summary>What only a node that knows the secret can say after that was said.</summary>
    public byte[] Prove(HandshakeEnd end, ReadOnlySpan<byte> said)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _key);
        hash.AppendData(end == HandshakeEnd.Caller ? CallerLabel : ListenerLabel);
        hash.AppendData(said);
        return hash.GetHashAndReset();
    }

    /// <summary>Whether that is the proof; how long this takes does not say how much of it is right.</summary>
    public bool IsProof(HandshakeEnd end, ReadOnlySpan<byte> said, ReadOnlySpan<byte> proof) =>
        CryptographicOperations.FixedTimeEquals(Prove(end, said), proof);
}
