using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;

namespace KvStore.Hosting.Tests;

/// <summary>Other users of the machine reach a node's data through neither its ports nor its files.</summary>
public sealed class PrivacyTests : IDisposable
{
    private const string Password = "s3cret \"é\"";
    private const string OpenPort = "any program that reaches the peer port";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kvstore-privacy-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(null, false, "does not know this node's password", "the peer requires its password")]
    [InlineData("s3cret too", false, "the caller has a different password", "the passwords differ")]
    [InlineData(Password, true, "the caller hung up", "this node has a cluster secret, but the peer has none")]
    public async Task A_lone_node_refuses_a_peer_with_other_credentials_and_both_log_why(
        string? password, bool hasSecret, string listenerLine, string callerLine)
    {
        using LogLines listener = new(), caller = new();
        await using var lone = await KvNode.StartAsync(
            new() { InMemory = true, Password = Password, LoggerFactory = listener });

        await using var peer = await JoinAsync(lone, password, caller, hasSecret ? new string('s', 32) : null);

        await Eventually.Holds(
            () => peer.Problems.Count == 0 || (listener.Has(listenerLine) && caller.Has(callerLine)));
        peer.Problems.ShouldNotBeEmpty();
        (listener.Has("s3cret") || caller.Has("s3cret")).ShouldBeFalse();
    }

    [Fact]
    public async Task A_peer_with_the_password_joins_and_closes_its_own_port()
    {
        using LogLines listener = new(), caller = new();
        await using var lone = await KvNode.StartAsync(
            new() { InMemory = true, Password = Password, LoggerFactory = listener });
        await lone.Client.SetAsync("name", "john");

        await using var peer = await JoinAsync(lone, Password, caller);

        await Eventually.Holds(() => peer.Problems.Count == 0);
        (await peer.Client.GetAsync("name")).ToString().ShouldBe("john");
        (await DoctorAsync(peer)).ShouldNotContain(OpenPort);
        (await DoctorAsync(lone)).ShouldNotContain(OpenPort);
        (caller.Has(OpenPort), listener.Has(OpenPort)).ShouldBe((false, false));
    }

    [Fact]
    public async Task The_doctor_reports_the_open_port_once_a_password_is_set_at_run_time()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true });
        (await DoctorAsync(node)).ShouldNotContain(OpenPort);

        await node.Client.ExecuteAsync("ACL", "SETUSER", "default", ">" + Password);

        (await DoctorAsync(node)).ShouldContain(OpenPort);
    }

    [Fact]
    public async Task A_node_without_a_gateway_serves_and_backs_up_but_admits_nobody()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        using var caller = new LogLines();
        await using var node = await KvNode.StartAsync(new()
        {
            InMemory = true,
            GatewayEnabled = false,
            GatewayPort = ((IPEndPoint)taken.LocalEndpoint).Port,
            BackupFolder = _folder.FullName,
            Hocon = "kv.backup.interval = 1s",
        });
        await using var peer = await JoinAsync(node, password: null, caller);

        (await node.Client.IncrementAsync("n")).ShouldBe(1);
        Should.Throw<InvalidOperationException>(() => node.Gateway);
        await Eventually.Holds(() => caller.Has("the peer requires its password") && HasFile("*.kvb"));
    }

    [LinuxTheory]
    [InlineData("755", "077")]
    [InlineData("2775", "007")]
    [SupportedOSPlatform("linux")]
    public async Task New_files_are_private_except_to_the_group_of_a_setgid_folder(string mode, string denied)
    {
        _folder.UnixFileMode = Octal(mode);
        var options = new KvNodeOptions
        {
            DataFolder = Path.Combine(_folder.FullName, "data"),
            BackupFolder = Path.Combine(_folder.FullName, "backups"),
            Hocon = "kv.backup { interval = 1s, users = off }",
        };
        await using (var node = await KvNode.StartAsync(options))
        {
            await node.Client.SetAsync("name", "john");
            await node.Client.ExecuteAsync("SAVE");
            await Eventually.Holds(() => HasFile("*.kvb"));
        }

        var created = _folder.GetFileSystemInfos("*", SearchOption.AllDirectories);
        var allowed = _folder.CreateSubdirectory("shows the umask").UnixFileMode & ~Octal(denied);
        foreach (var entry in created)
            entry.UnixFileMode.ShouldBe(entry is FileInfo ? allowed & Octal("666") : allowed, entry.FullName);
        File.GetUnixFileMode(_folder.FullName).ShouldBe(Octal(mode));
    }

    private static UnixFileMode Octal(string mode) => (UnixFileMode)Convert.ToInt32(mode, 8);

    private static async Task<string> DoctorAsync(KvNode node) =>
        (await node.Client.ExecuteAsync("INFO", "doctor")).ToString();

    private static Task<KvNode> JoinAsync(KvNode seed, string? password, LogLines log, string? secret = null) =>
        KvNode.StartAsync(new()
        {
            Name = "peer",
            InMemory = true,
            PeerPort = 0,
            Seeds = [seed.PeerAddress],
            Password = password,
            Secret = secret,
            LoggerFactory = log,
        });

    private bool HasFile(string pattern) => _folder.EnumerateFiles(pattern, SearchOption.AllDirectories).Any();
}
