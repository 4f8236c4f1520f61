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
        ThrowUnlessStored(path);
        X509Certificate2Collection all;
        if (keyPath is { Length: > 0 })
        {
            _ = OfKey(keyPath, ThrowUnlessStored);
            var certificate = LoadPem(path, keyPath, password);
            all = [certificate, .. ReadPem(path).Where(each => each.Thumbprint != certificate.Thumbprint)];
        }
        else
        {
            all = X509CertificateLoader.LoadPkcs12Collection(UserFile.ReadBytes(path), password);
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
        var text = ReadPemText(path);
        var key = keyPath is null ? text : OfKey(keyPath, ReadPemText);
        using var ephemeral = password is { Length: > 0 }
            ? X509Certificate2.CreateFromEncryptedPem(text, key, password)
            : X509Certificate2.CreateFromPem(text, key);
        // TLS on Windows rejects a key that exists only in memory. A PKCS#12 import puts it into a key store.
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
    }

    /// <summary>Reads the certificates of authorities, in PEM.</summary>
    /// <exception cref="CryptographicException">There is none.</exception>
    /// <exception cref="IOException">There is no file, or it can't be read.</exception>
    public static X509Certificate2Collection LoadTrusted(string path)
    {
        ThrowUnlessStored(path);
        var trusted = ReadPem(path);
        return trusted.Count > 0 ? trusted : throw new CryptographicException("no certificate in it");
    }

    /// <summary>Reads the certificates of a PEM file, which may have none.</summary>
    /// <exception cref="CryptographicException">One is damaged.</exception>
    /// <exception cref="IOException">There is no file, or it can't be read.</exception>
    public static X509Certificate2Collection ReadPem(string path)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(ReadPemText(path));
        return all;
    }

    // The comments between the blocks may have any encoding.
    private static string ReadPemText(string path)
    {
        using var reader = new StreamReader(new MemoryStream(UserFile.ReadBytes(path)));
        return reader.ReadToEnd();
    }

    // Callers name only the certificate's file.
    private static T OfKey<T>(string keyPath, Func<string, T> read)
    {
        try
        {
            return read(keyPath);
        }
        catch (IOException error)
        {
            throw new IOException($"its key '{keyPath}': {error.Message}", error);
        }
    }

    // A node reads these files again while it serves, and would wait for ever to open a pipe.
    private static FileInfo ThrowUnlessStored(string path)
    {
        if (!File.Exists(path))
            throw new FileNotFoundException(Directory.Exists(path) ? "it is a folder" : "there is no such file");
        var target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        return new FileInfo(target) is { Exists: true, Length: > 0 } file
            ? file
            : throw new IOException("it is empty, or not a regular file");
    }
}
