using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Engine.Wire;

/// <summary>
/// What was found wrong with a peer's certificate on one connection, in words; the framework only says that something
/// was.
/// </summary>
internal sealed class TlsVerdict
{
    internal string? Objection { get; private set; }

    internal bool Judge(
        TlsSettings settings, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, bool mustHaveOne)
    {
        Objection = Find(settings, certificate, chain, errors, mustHaveOne);
        return Objection is null;
    }

    private static bool IsIssuedTo(X509Certificate certificate, string? name) =>
        name is { Length: > 0 } && certificate is X509Certificate2 issued && issued.MatchesHostname(name);

    private static string? Find(
        TlsSettings settings, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, bool mustHaveOne)
    {
        if (certificate is null)
            return mustHaveOne ? "the peer presented no certificate" : null;
        if (settings.ValidatesHostname && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            && !IsIssuedTo(certificate, settings.ServiceName))
            return $"the certificate '{certificate.Subject}' does not match the peer's host name";
        if (settings.SuppressesValidation || !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
            return null;
        if (chain?.ChainStatus is [{ Status: X509ChainStatusFlags.NotValidForUsage }])
        {
            return $"the certificate '{certificate.Subject}' lacks an extended key usage: a node needs serverAuth to "
                + "accept peers, and clientAuth to connect, which may be in a separate ssl.client-certificate";
        }
        var found = chain is null
            ? ""
            : string.Join(
                "; ",
                chain.ChainStatus.Select(static status => status.StatusInformation.Trim())
                    .Distinct(StringComparer.Ordinal));
        return $"the certificate '{certificate.Subject}' is not trusted: {found}";
    }
}

/// <summary>Two nodes could not agree on an encrypted connection. The message says why, for the log.</summary>
internal sealed class TlsFailedException : IOException
{
    public TlsFailedException()
    {
    }

    public TlsFailedException(string message)
        : base(message)
    {
    }

    public TlsFailedException(string message, int hresult)
        : base(message, hresult)
    {
    }

    public TlsFailedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
