using System.Security.Cryptography;

namespace KvStore.Engine.Wire;

/// <summary>
/// The clients' password, which a listener without a cluster secret may require instead. As in SCRAM (RFC 5802), the
/// key is stretched with the listener's salt, and the caller proves it first. So a caller learns nothing to test
/// guesses against, and cannot make the listener hash more than once. Any thread.
/// </summary>
/// <param name="password">In UTF-8.</param>
/// <param name="isRequired">Whether this node's listener requires it. As a caller, it proves it if asked.</param>
internal sealed class PeerPassword(byte[] password, bool isRequired)
{
    public const int SaltBytes = 16;

    /// <summary>As for the stored passwords of users.</summary>
    private const int Rounds = 210_000;

    private readonly Lock _gate = new();
    private ClusterSecret? _own;

    // Only a lone node of 0.8.0 has another salt.
    private (byte[] Salt, ClusterSecret Secret)? _last;

    /// <summary>
    /// The salt of this node's listener; null if that does not require the password. All nodes have the same, so each
    /// derives one key, and not one for each peer and restart. A random salt would only hinder an eavesdropper, but
    /// such a listener is on loopback.
    /// </summary>
    public byte[]? Salt { get; } = isRequired ? new byte[SaltBytes] : null;

    /// <summary>The secret of the listener with that salt. The first call takes tenths of a second.</summary>
    public ClusterSecret SecretFor(byte[] salt)
    {
        lock (_gate)
        {
            if (salt.AsSpan().SequenceEqual(Salt))
                return _own ??= Stretch(salt);
            if (_last is not { } last || !salt.AsSpan().SequenceEqual(last.Salt))
                _last = last = (salt, Stretch(salt));
            return last.Secret;
        }
    }

    // The label keeps a user's stored hash from serving as a key.
    private ClusterSecret Stretch(byte[] salt)
    {
        byte[] labelled = [.. "kvstore peer password 1\0"u8, .. salt];
        return new(Convert.ToHexString(
            Rfc2898DeriveBytes.Pbkdf2(password, labelled, Rounds, HashAlgorithmName.SHA512, ClusterSecret.ProofBytes)));
    }
}
