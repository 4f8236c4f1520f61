using System.Collections;
using System.Text;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>Whatever a setting names, the node refuses it with one error, and <c>check</c> does the same.</summary>
public sealed class NamedFileTests : IDisposable
{
    private const string Ssl = "akka.remote.dot-netty.tcp.ssl";
    private const string PeerTls = "akka.remote.dot-netty.tcp.enable-ssl = on\n";
    private const string Tls = "kv.gateway.tls";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");
    private readonly TlsFiles _tls;

    public NamedFileTests() => _tls = new(_folder.FullName);

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("include \"{file}\"")]
    [InlineData("port 1\ninclude '{file}'")]
    [InlineData("aclfile '{file}'")]
    [InlineData("kv.clients.acl-file = \"{file}\"")]
    [InlineData("kv.clients.password-file = \"{file}\"")]
    [InlineData("kv.cluster.secret-file = \"{file}\"")]
    [InlineData("kv.cluster.accepted-secret-file = \"{file}\"")]
    [InlineData(Tls + ".certificate-path = \"{file}\"")]
    [InlineData(Tls + " { certificate-path = \"{file}\", key-path = \"{key}\" }")]
    [InlineData(Tls + " { certificate-path = \"{pem}\", key-path = \"{file}\" }")]
    [InlineData(Tls + " { certificate-path = \"{pfx}\", password = secret, trusted-certificates-path = \"{file}\" }")]
    [InlineData(PeerTls + Ssl + ".certificate.path = \"{file}\"")]
    [InlineData(PeerTls + Ssl + ".certificate { path = \"{pem}\", key-path = \"{file}\" }")]
    public void A_huge_file_and_a_folder_are_refused(string text)
    {
        var huge = Path.Combine(_folder.FullName, "huge");
        using (var file = File.Create(huge))
            file.SetLength(5 << 20);

        Refusal(text, huge).ShouldContain("longer than 4 MiB");
        Refusal(text, _folder.FullName).ShouldContain("it is a folder");
    }

    [LinuxFact]
    public void An_endless_file_is_refused()
    {
        Refusal("kv.cluster.secret-file = {file}", "/dev/zero").ShouldContain("longer than 4 MiB");
        Refusal(Tls + ".certificate-path = {file}", "/dev/zero").ShouldContain("not a regular file");
    }

    [Theory]
    [InlineData("save 1 1\n", 10_001, "more than 10000 directives")]
    [InlineData("\n", 3 << 20, "reads more than 4 MiB")]
    public void Included_files_are_bounded_together(string line, int count, string cause) =>
        Refusal("port 1\ninclude '{file}'\ninclude '{file}'", Write(string.Concat(Enumerable.Repeat(line, count))))
            .ShouldContain(cause);

    [Theory]
    [InlineData("kv.clients.password-file")]
    [InlineData("kv.cluster.secret-file")]
    public void Random_bytes_are_no_password(string setting) =>
        Refusal(setting + " = \"{file}\"", Write(new string('\u00fe', 32))).ShouldContain("openssl rand -hex 32");

    // .NET has replaced the invalid bytes of a variable before the node sees them.
    [Theory]
    [InlineData("KV__CLIENTS__PASSWORD", "a\uFFFD", "not valid UTF-8")]
    [InlineData("KV__CLIENTS__USERS__0", "app on >\uFFFD", "not valid UTF-8")]
    [InlineData("KV__CLIENTS__PASSWORD", "null", "would count as not set")]
    [InlineData("KV__CLIENTS__PASSWORD", "  ", "would count as not set")]
    public void A_password_that_would_change_is_refused(string variable, string value, string cause)
    {
        var arguments = new NodeArguments(null, null, null, null, [], []);
        Should.Throw<HoconException>(() => SettingsReport.Lines(arguments, new Hashtable { [variable] = value }))
            .Message.ShouldContain(cause);
    }

    [Theory]
    [InlineData("aclfile '{file}'")]
    [InlineData("kv.clients.acl-file = \"{file}\"")]
    public void An_invalid_rule_in_the_ACL_file_fails_the_check(string text) =>
        Refusal(text, Write("user app on >a badrule")).ShouldContain("user 'app', rule 3");

    private string Write(string bytes)
    {
        var path = Path.Combine(_folder.FullName, "named");
        File.WriteAllText(path, bytes, Encoding.Latin1);
        return path;
    }

    private string Refusal(string text, string named)
    {
        var path = Path.Combine(_folder.FullName, "node.conf");
        text = _tls.In(text).Replace("{key}", _tls.PemKey, StringComparison.Ordinal);
        File.WriteAllText(path, text.Replace("{file}", named, StringComparison.Ordinal).Replace('\\', '/'));
        var error = Record.Exception(() => SettingsReport.Lines(new(path, null, null, null, [], []), new Hashtable()));
        (error is HoconException or NodeSettingsException).ShouldBeTrue($"{error}");
        return error!.Message;
    }
}
