using KvStore.Hocon;
using KvStore.Hosting.Configuration;

namespace KvStore.Host.Tests.Configuration;

/// <summary><c>kv.cluster.transport</c>, and what the stock transport can't do.</summary>
public sealed class TransportChoiceTests : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string DotNetty = "kv.cluster.transport=dotnetty";
    private const string DotNettyClass = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("kv.cluster.transport=kvstore", "KvStore.Engine.Transport.PeerTransport, KvStore.Engine")]
    [InlineData(DotNetty, DotNettyClass)]
    public void The_setting_selects_the_class(string setting, string transportClass) =>
        SetOption.Load(setting).GetString($"{Tcp}.transport-class").ShouldBe(transportClass);

    [Fact]
    public void DotNetty_cannot_require_the_password() =>
        PeerAdmission.Of(HoconDocument.Parse(DotNetty)).MayRequirePassword.ShouldBeFalse();

    [Theory]
    [InlineData(DotNetty)]
    [InlineData($"{Tcp}.transport-class=\"{DotNettyClass}\"")]
    public void DotNetty_is_refused_with_a_secret_which_it_would_ignore(string choice)
    {
        var file = Path.Combine(_folder.FullName, "secret");
        File.WriteAllText(file, new string('s', 32));
        SetOption.ShouldBeRefused(choice, $"kv.cluster.secret-file={Quote(file)}").ShouldContain("cluster secret");
    }

    [Theory]
    [InlineData("certificate.key-path")]
    [InlineData("trusted-certificates-path")]
    public void DotNetty_is_refused_with_PEM_settings_which_it_would_ignore(string key)
    {
        var pfx = Quote(new TlsFiles(_folder.FullName).Pfx);
        var line = SetOption.ShouldBeRefused(
            DotNetty,
            $"{Tcp}.enable-ssl=on",
            $"{Tcp}.ssl.certificate={{ path = {pfx}, password = secret }}",
            $"{Tcp}.ssl.{key}={pfx}");
        line.ShouldContain(key);
        line.ShouldContain("dotnetty");
    }

    [Theory]
    [InlineData("kv.cluster.transport=udp", "it may be kvstore or dotnetty")]
    [InlineData($"{Tcp}.transport-class=\"No.Such, Assembly\"", "that class can't be loaded")]
    [InlineData($"{Tcp}.transport-class=\"\"", "that class can't be loaded")]
    public void A_transport_that_does_not_exist_is_refused(string setting, string reason) =>
        SetOption.ShouldBeRefused(setting).ShouldContain(reason);

    private static string Quote(string path) => System.Text.Json.JsonSerializer.Serialize(path);
}
