using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Host.Tests.Configuration;

public sealed class CertificateLoaderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");
    private readonly TlsFiles _files;

    public CertificateLoaderTests() => _files = new TlsFiles(_folder.FullName);

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(null)]
    [InlineData("secret")]
    public void A_PEM_certificate_comes_with_a_key_that_signs_and_is_followed_by_its_chain(string? password)
    {
        var other = new TlsFiles(_folder.CreateSubdirectory("other").FullName);
        File.AppendAllText(_files.Pem, "\n" + File.ReadAllText(other.Pem));
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(_files.PemKey));
        if (password is not null)
        {
            var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
            File.WriteAllText(_files.PemKey, key.ExportEncryptedPkcs8PrivateKeyPem(password, encryption));
        }
        var all = CertificateLoader.Load(_files.Pem, _files.PemKey, password);
        all.Select(static each => each.HasPrivateKey).ShouldBe([true, false]);
        using var loaded = all[0].GetECDsaPrivateKey()!;
        var hash = new byte[32];
        key.VerifyHash(hash, loaded.SignHash(hash)).ShouldBeTrue();
    }

    [Fact]
    public void The_key_may_be_in_the_file_of_the_certificate()
    {
        File.AppendAllText(_files.Pem, "\n" + File.ReadAllText(_files.PemKey));
        using var certificate = CertificateLoader.LoadPem(_files.Pem, keyPath: null);
        certificate.HasPrivateKey.ShouldBeTrue();
    }

    // Such a key works on Linux and fails every handshake on Windows, so no other test would notice.
    [Fact]
    public void Only_the_loader_reads_PEM_keys()
    {
        var source = Path.Combine(Repository.Root, "src");
        var readers = Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            .Where(static file => File.ReadAllText(file) is var text
                && (text.Contains(".CreateFromPem", StringComparison.Ordinal)
                    || text.Contains(".CreateFromEncryptedPem", StringComparison.Ordinal)));
        readers.Select(Path.GetFileName).ShouldBe(["CertificateLoader.cs"]);
    }
}
