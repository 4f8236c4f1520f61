using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace KvStore.Commands.Sessions;

/// <summary>
/// A password that is known by its hash alone, as PBKDF2 makes it, which takes a tenth of a second so that a stolen
/// hash is of little use. Its text has the parameters, so that they can grow:
/// <code>
/// pbkdf2-sha512:iterations:salt:hash    in hexadecimal, of the hexadecimal SHA-256 of the password
/// </code>
/// Redis keeps that SHA-256, so its hashes can be taken over. Once a login has succeeded, the process knows the right
/// password by a fast hash with a key of its own, which tells every later one right or wrong in a microsecond.
/// </summary>
public sealed class Credential
{
    /// <summary>What OWASP advises for this hash (Password Storage Cheat Sheet, 2023).</summary>
    public const int DefaultIterations = 210_000;

    // Some seconds: a text with more is a mistake, or meant to keep the node busy.
    private const int MaxIterations = 10_000_000;

    private const string Scheme = "pbkdf2-sha512";
    private const int SaltBytes = 16;
    private const int HashBytes = 32;

    // Secrets can't come from a seed: a person who knew it would know them.
    private static readonly byte[] ProcessKey = RandomNumberGenerator.GetBytes(32);

    private readonly int _iterations;
    private readonly byte[] _salt;
    private readonly byte[] _hash;

    // Of the right password; null before it was seen. Written by the connection that has verified it, on any thread.
    private volatile byte[]? _known;

    private Credential(int iterations, byte[] salt, byte[] hash)
    {
        (_iterations, _salt, _hash) = (iterations, salt, hash);
        Text = $"{Scheme}:{iterations}:{Convert.ToHexStringLower(salt)}:{Convert.ToHexStringLower(hash)}";
    }

    /// <summary>What is kept and shown of it.</summary>
    public string Text { get; }

    /// <summary>Hashes a password, which takes a tenth of a second.</summary>
    public static Credential Of(ReadOnlySpan<byte> password)
    {
        var credential = OfDigest(Digest(password));
        credential._known = Key(password);
        return credential;
    }

    /// <summary>Takes over a password of Redis, of which the SHA-256 is known; takes as long.</summary>
    /// <param name="digest">64 hexadecimal digits in lower case.</param>
    public static Credential OfDigest(string digest)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return new(DefaultIterations, salt, Hash(digest, salt, DefaultIterations));
    }

    /// <summary>Reads <see cref="Text"/>; false where it is none.</summary>
    public static bool TryParse(string text, out Credential? credential)
    {
        ArgumentNullException.ThrowIfNull(text);
        credential = null;
        var parts = text.Split(':');
        if (parts.Length != 4
            || parts[0] != Scheme
            || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            || iterations is 0 or > MaxIterations
            || !IsHexadecimal(parts[2], SaltBytes)
            || !IsHexadecimal(parts[3], HashBytes))
            return false;
        credential = new(iterations, Convert.FromHexString(parts[2]), Convert.FromHexString(parts[3]));
        return true;
    }

    /// <summary>True for so many bytes in hexadecimal digits, in lower case.</summary>
    public static bool IsHexadecimal(string text, int bytes)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length == 2 * bytes && text.All(char.IsAsciiHexDigitLower);
    }

    /// <summary>Tells a password right or wrong at once; null while the right one was not seen yet.</summary>
    public bool? IsKnown(ReadOnlySpan<byte> password) =>
        _known is { } known ? CryptographicOperations.FixedTimeEquals(known, Key(password)) : null;

    /// <summary>Whether both are for one password; false until this process has seen the password of each.</summary>
    public bool IsKnownToEqual(Credential other) =>
        _known is { } known && CryptographicOperations.FixedTimeEquals(known, other?._known);

    /// <summary>Tells a password right or wrong, which may take a tenth of a second. Called on any thread.</summary>
    public bool Verify(ReadOnlySpan<byte> password)
    {
        if (IsKnown(password) is { } isRight)
            return isRight;
        if (!CryptographicOperations.FixedTimeEquals(_hash, Hash(Digest(password), _salt, _iterations)))
            return false;
        _known = Key(password);
        return true;
    }

    /// <summary>As <see cref="Verify"/>, of a password by its SHA-256: 64 hexadecimal digits in lower case.</summary>
    public bool VerifyDigest(string digest) =>
        CryptographicOperations.FixedTimeEquals(_hash, Hash(digest, _salt, _iterations));

    private static byte[] Key(ReadOnlySpan<byte> password) => HMACSHA256.HashData(ProcessKey, password);

    private static string Digest(ReadOnlySpan<byte> password) =>
        Convert.ToHexStringLower(SHA256.HashData(password));

    private static byte[] Hash(string digest, byte[] salt, int iterations) => Rfc2898DeriveBytes.Pbkdf2(
        Encoding.ASCII.GetBytes(digest), salt, iterations, HashAlgorithmName.SHA512, HashBytes);
}
