using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore;

/// <summary>
/// Reads certificates from PKCS#12 or PEM files, for the gateway, the transport between nodes and <c>kv</c>.
/// </summary>
internal static class CertificateLoader
{
    /// <summary>Reads a certificate with its key, which stands first, and others that are in the file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="keyPath">The key's own file, where both are PEM; empty for a PKCS#12 file.</param>
    /// <param name="password">Of the key; empty for none.</param>
    /// <exception cref="CryptographicException">There is no key, or the password is wrong.</exception>
    /// <exception cref="IOException">There is no file, or it can't be read.</exception>
    public static X509Certificate2Collection Load(string path, string? keyPath, string? password)
    {
        ThrowIfMissing(path);
        X509Certificate2Collection all;
        if (keyPath is { Length: > 0 })
        {
            var certificate = LoadPem(path, keyPath, password);
            all = [];
            all.ImportFromPemFile(path);
            all = [certificate, .. all.Where(each => each.Thumbprint != certificate.Thumbprint)];
        }
        else
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        }
        return all.Any(static each => each.HasPrivateKey)
            ? [.. all.OrderByDescending(static each => each.HasPrivateKey)]
            : throw new CryptographicException("no private key in it");
    }

    /// <summary>Reads the first certificate of a PEM file, with a key that TLS can use on every system.</summary>
    /// <param name="path">The file.</param>
    /// <param name="keyPath">The key's file; null if the key is in the same file.</param>
    /// <param name="password">The key's password; null or empty for none.</param>
    /// <exception cref="CryptographicException">There is no matching key, or the password is wrong.</exception>
    /// <exception cref="IOException">A file is missing or can't be read.</exception>
    public static X509Certificate2 LoadPem(string path, string? keyPath, string? password = null)
    {
        using var ephemeral = password is { Length: > 0 }
            ? X509Certificate2.CreateFromEncryptedPemFile(path, password, keyPath)
            : X509Certificate2.CreateFromPemFile(path, keyPath);
        // TLS on Windows rejects a key that exists only in memory. A PKCS#12 import puts it into a key store.
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
    }

    /// <summary>Reads the certificates of authorities, in PEM.</summary>
    /// <exception cref="CryptographicException">There is none.</exception>
    /// <exception cref="IOException">There is no file, or it can't be read.</exception>
    public static X509Certificate2Collection LoadTrusted(string path)
    {
        ThrowIfMissing(path);
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPemFile(path);
        return trusted.Count > 0 ? trusted : throw new CryptographicException("no certificate in it");
    }

    // The framework speaks of its own routines where a file is missing.
    private static void ThrowIfMissing(string path)
    {
        if (!File.Exists(path))
            throw new FileNotFoundException("there is no such file");
    }
}
