using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace KvStore.Cli.Certificates;

/// <summary>Files with certificates for TLS between nodes: makes them, and tells until when they are valid.</summary>
internal static class CertificateFiles
{
    /// <summary>Time enough to make new ones and to restart the nodes.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);

    /// <summary>Makes a certificate for each host, and returns the settings of the first.</summary>
    /// <exception cref="IOException">A file exists or can't be written, or the authority is unusable.</exception>
    public static string Create(string folder, IReadOnlyList<string> hosts, DateTimeOffset now)
    {
        try
        {
            using var authority = CertificateAuthority.OpenOrCreate(folder, now);
            foreach (var host in hosts)
                authority.Issue(host, now);
        }
        // An ArgumentException means that the authority has expired, or does not match its key.
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new IOException($"cannot create certificates with the authority in {folder}: {error.Message}", error);
        }
        // A backslash would start an escape in HOCON.
        var path = Path.GetFullPath(folder).Replace(Path.DirectorySeparatorChar, '/');
        return $$"""
            A node at {{hosts[0]}} takes these settings, the others theirs. Keep ca.key where no node is.

            akka.remote.dot-netty.tcp {
              enable-ssl = true
              ssl {
                certificate { path = "{{path}}/{{hosts[0]}}.pem", key-path = "{{path}}/{{hosts[0]}}.key" }
                trusted-certificates-path = "{{path}}/ca.pem"
              }
            }
            """;
    }

    /// <summary>A line for each certificate, and whether all are valid for another month.</summary>
    /// <exception cref="IOException">A file can't be read, or holds no certificate.</exception>
    public static (string Text, bool AreValid) Show(IEnumerable<string> files, DateTimeOffset now)
    {
        var text = new StringBuilder();
        var areValid = true;
        foreach (var file in files)
        {
            foreach (var certificate in Read(file))
            {
                var end = certificate.NotAfter.ToUniversalTime();
                var left = end - now.UtcDateTime;
                areValid &= left > Soon;
                var state = left <= TimeSpan.Zero ? "EXPIRED" : $"{(int)left.TotalDays} days left";
                text.AppendLine($"{file} | {certificate.Subject} | until {end:yyyy-MM-dd} | {state}");
                certificate.Dispose();
            }
        }
        return (text.ToString().TrimEnd(), areValid);
    }

    private static X509Certificate2Collection Read(string file)
    {
        X509Certificate2Collection found;
        try
        {
            found = CertificateLoader.ReadPem(file);
        }
        catch (IOException error)
        {
            throw new IOException($"{file} can't be read: {error.Message}", error);
        }
        catch (CryptographicException error)
        {
            throw new IOException($"{file} is damaged: {error.Message}", error);
        }
        return found.Count > 0 ? found : throw new IOException($"{file} contains no PEM certificate");
    }
}
