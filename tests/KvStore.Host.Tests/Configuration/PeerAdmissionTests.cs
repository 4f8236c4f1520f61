using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Node.Disk;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A server requires its password of peers only if it cannot have any of an earlier release.</summary>
public sealed class PeerAdmissionTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-admission-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("", false)]
    [InlineData("kv.clients.password = \"\"", true)]
    [InlineData("akka.remote.dot-netty.tcp.port = 4053", true)]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://kvstore@127.0.0.1:4053\"]", true)]
    [InlineData("kv.discovery.name = nodes", true)]
    [InlineData("kv.cluster.start-alone = off", true)]
    [InlineData("kv.protected-mode = off", true)]
    [InlineData("kv.cluster { start-alone = off, secret = ssssssssssssssssssssssssssssssss }", false)]
    public void Settings_that_prepare_for_peers_leave_the_port_open_without_a_secret(string settings, bool isOpen)
    {
        using var disk = new FileDisk(_folder.FullName);
        IsOpen(settings, disk).ShouldBe(isOpen);
    }

    [Fact]
    public void A_folder_of_an_earlier_release_may_have_members()
    {
        using var disk = new FileDisk(_folder.FullName);
        disk.Identify(new(1));
        IsOpen("", disk).ShouldBeTrue();
    }

    [Fact]
    public void The_password_stays_required_until_one_start_admits_any_peer()
    {
        using var disk = new FileDisk(_folder.FullName);
        IsOpen("", disk).ShouldBeFalse();
        disk.Identify(new(1));

        IsOpen("", disk).ShouldBeFalse();
        IsOpen("kv.protected-mode = off", disk).ShouldBeTrue();
        IsOpen("", disk).ShouldBeTrue();
    }

    [Fact]
    public void A_server_without_a_folder_may_have_had_members() => IsOpen("", disk: null).ShouldBeTrue();

    private static bool IsOpen(string settings, FileDisk? disk)
    {
        var chosen = HoconDocument.Parse($"kv.clients.password = p\n{settings}");
        var config = ConfigurationFactory.ParseString(NodeConfiguration.Resolve(chosen, HoconObject.Empty));
        return PeerAdmission.Of(chosen).Apply(config, hasGateway: true, disk).IsOpen;
    }
}
