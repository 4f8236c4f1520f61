using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>
/// Hosts of their own for a few processes, with a router between them that can lose all that goes to one: nobody is
/// told, as when a cable is cut. Network namespaces need root.
/// </summary>
internal sealed class RoutedNetwork : IDisposable
{
    private const int CloneNewNet = 0x40000000;

    private static int s_networks;

    private readonly string _prefix = $"kv{Environment.ProcessId}n{Interlocked.Increment(ref s_networks)}";
    private readonly string _router;
    private readonly int _hosts;

    public RoutedNetwork(int hosts)
    {
        (_router, _hosts) = ($"{_prefix}r", hosts);
        Ip($"netns add {_router}");
        Run($"netns exec {_router} sysctl -qw net.ipv4.ip_forward=1");
        for (var host = 1; host <= hosts; host++)
        {
            Ip($"netns add {NameOf(host)}");
            Ip($"link add v{host} netns {_router} type veth peer name e0 netns {NameOf(host)}");
            Ip($"-n {_router} addr add 10.98.{host}.1/24 dev v{host}");
            Ip($"-n {_router} link set v{host} up");
            Ip($"-n {NameOf(host)} addr add {AddressOf(host)}/24 dev e0");
            Ip($"-n {NameOf(host)} link set e0 up");
            Ip($"-n {NameOf(host)} link set lo up");
            Ip($"-n {NameOf(host)} route add default via 10.98.{host}.1");
        }
    }

    /// <summary>True where this process may make them.</summary>
    public static bool IsPermitted { get; } = OperatingSystem.IsLinux() && Probe();

    public static string AddressOf(int host) => $"10.98.{host}.2";

    /// <summary>What starts a program on a host.</summary>
    public string[] LauncherOf(int host) => ["ip", "netns", "exec", NameOf(host)];

    public void Cut(int host) => Ip($"-n {_router} route add blackhole {AddressOf(host)}/32");

    public void Heal(int host) => Ip($"-n {_router} route del blackhole {AddressOf(host)}/32");

    /// <summary>Loses the packets between two hosts only.</summary>
    public void CutLink(int one, int other) => ChangeLink("add", one, other);

    public void HealLink(int one, int other) => ChangeLink("del", one, other);

    /// <summary>A socket of a host, which reaches that host's loopback whatever is cut.</summary>
    public Socket SocketOn(int host)
    {
        Socket? socket = null;
        // A socket stays in the namespace of the thread that created it.
        var thread = new Thread(() =>
        {
            using var name = File.OpenHandle($"/run/netns/{NameOf(host)}");
            if (SetNamespace((int)name.DangerousGetHandle(), CloneNewNet) == 0)
                socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        });
        thread.Start();
        thread.Join();
        return socket.ShouldNotBeNull("setns failed");
    }

    public void Dispose()
    {
        for (var host = 1; host <= _hosts; host++)
            Run($"netns del {NameOf(host)}");
        Run($"netns del {_router}");
    }

    private string NameOf(int host) => $"{_prefix}h{host}";

    private void ChangeLink(string verb, int one, int other)
    {
        Ip($"-n {_router} rule {verb} from {AddressOf(one)} to {AddressOf(other)} blackhole");
        Ip($"-n {_router} rule {verb} from {AddressOf(other)} to {AddressOf(one)} blackhole");
    }

    [DllImport("libc", EntryPoint = "setns")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetNamespace(int file, int kind);

    private static bool Probe()
    {
        var name = $"kv{Environment.ProcessId}p";
        return Run($"netns add {name}") == 0
            && Run($"-n {name} link add v type veth peer name w") == 0
            && Run($"netns del {name}") == 0;
    }

    private static void Ip(string arguments) => Run(arguments).ShouldBe(0, $"ip {arguments}");

    private static int Run(string arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo("ip", arguments) { RedirectStandardError = true, UseShellExecute = false });
            process!.WaitForExit();
            return process.ExitCode;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return -1;
        }
    }
}

/// <summary>A test that needs a network of its own.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NetworkFactAttribute : FactAttribute
{
    public NetworkFactAttribute()
    {
        if (!RoutedNetwork.IsPermitted)
            Skip = "network namespaces are not permitted here: run as root, with --cap-add SYS_ADMIN,NET_ADMIN";
    }
}
