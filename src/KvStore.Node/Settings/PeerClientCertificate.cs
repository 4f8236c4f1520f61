namespace KvStore.Node;

/// <summary>The separate certificate that a node shows when it connects to a peer. The transport loads it.</summary>
/// <param name="Path">Its file.</param>
/// <param name="KeyPath">The file of its key; empty for none.</param>
/// <param name="Ends">When it and its issuers expire; null if it cannot be read.</param>
internal sealed record PeerClientCertificate(string Path, string KeyPath, FileValue<DateTimeOffset[]>? Ends)
{
    public const string Section = $"{CertificateEnds.PeerSection}.{Key}";

    private const string Key = "client-certificate";

    /// <summary>Null if there is none.</summary>
    public static PeerClientCertificate? Read(Config config) =>
        CertificateEnds.FilesOfPeers(config, Key) is var (path, keyPath)
            ? new(path, keyPath, CertificateEnds.OfPeers(config, Key))
            : null;
}
