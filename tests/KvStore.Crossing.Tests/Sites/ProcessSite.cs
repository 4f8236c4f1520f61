using System.Net;
using System.Net.Sockets;
using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>Real processes. Each has a network namespace, a tmpfs as its disk, and a watched resident size.</summary>
internal sealed class ProcessSite : ISite
{
    private const int GatewayPort = 6100;

    /// <summary>It only ends a run that would hang.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ExitPatience = TimeSpan.FromSeconds(10);

    private readonly Plan _plan;
    private readonly RoutedNetwork _network;
    private readonly MountedFolder[] _disks;
    private readonly LimitedProcess?[] _processes;

    public ProcessSite(Plan plan)
    {
        (_plan, _network, _processes) = (plan, new(plan.Nodes), new LimitedProcess[plan.Nodes]);
        _disks = [.. _processes.Select(_ => MountedFolder.CreateAsync($"size={plan.DiskBytes}").Result)];
    }

    public static bool IsPermitted => MountedFolder.IsPermitted && RoutedNetwork.IsPermitted;

    /// <summary>A folder for backups and exports, which is on no node's disk.</summary>
    public string Folder { get; } = DataFolders.Next();

    public string Logs => string.Concat(_processes.Select(static process => $"\n\n{process?.LastOutput}"));

    public string RdbFileOf(int node) => Path.Combine(Folder, $"n{node + 1}.rdb");

    public void Start(int node, IReadOnlyDictionary<string, string> settings)
    {
        var all = new Dictionary<string, string>(settings, StringComparer.Ordinal)
        {
            ["kv.data-folder"] = _disks[node].Path,
            ["kv.protected-mode"] = "off",
            ["kv.gateway.host"] = "0.0.0.0",
            ["akka.remote.dot-netty.tcp.hostname"] = RoutedNetwork.AddressOf(node + 1),
            // The longest, so that a pause of a busy machine does not replace the leader.
            ["kv.consistency.leader-timeout"] = "10s",
        };
        if (all.ContainsKey(SettingTable.RdbFile))
            all[SettingTable.RdbFile] = RdbFileOf(node);
        string[] arguments =
        [
            "node",
            .. Enumerable.Range(1, _plan.Nodes).SelectMany(static seed => (string[])["--seed", SeedAddress(seed)]),
            .. all.SelectMany(static setting => (string[])["--set", $"{setting.Key}=\"{setting.Value}\""]),
        ];
        var process = _processes[node] = Launch(node, "KvStore.Host", arguments);
        Await(() => process.Output.Contains("listening ", StringComparison.Ordinal) ? null : "a node does not listen");

        static string SeedAddress(int host) => $"{RoutedNetwork.AddressOf(host)}:4053";
    }

    /// <summary>Runs <c>kv</c> beside a node, with as much memory.</summary>
    public (int ExitCode, string Output) Kv(int node, params string[] arguments)
    {
        var kv = Launch(node, "kv", arguments);
        try
        {
            Await(() => kv.Watch.IsCompleted ? null : $"kv {arguments[0]} does not end:\n{kv.LastOutput}");
            if (kv.HasExceeded)
                throw new ViolationException(Rule.Limits, $"kv {arguments[0]} has taken {kv.PeakBytes >> 20} MiB");
            return (kv.WaitForExitAsync().Result, kv.LastOutput);
        }
        finally
        {
            End(kv);
        }
    }

    public void Kill(int node)
    {
        CheckNodes();
        End(_processes[node]);
        _processes[node] = null;
    }

    public void Wipe(int node)
    {
        foreach (var folder in Directory.GetDirectories(_disks[node].Path))
            Directory.Delete(folder, recursive: true);
    }

    public void SetCutOff(int node, bool isCutOff)
    {
        if (isCutOff)
            _network.Cut(node + 1);
        else
            _network.Heal(node + 1);
    }

    // A segment ends in zeros that were never written, so another place is drawn for those.
    public void FlipBit(int node, Random random)
    {
        const int maxAttempts = 100;
        var files = Directory.GetFiles(Path.Combine(_disks[node].Path, $"n{node + 1}"), "*.kv?");
        for (var attempt = 0; attempt < maxAttempts; attempt++)
        {
            if (TryFlip(random.OneOf(files), random))
                return;
        }
    }

    public Caller Connect(int node)
    {
        var socket = _network.SocketOn(node + 1);
        socket.ReceiveTimeout = socket.SendTimeout = (int)Patience.TotalMilliseconds;
        var connection = new RedisConnection(Checked(() =>
        {
            socket.Connect(IPAddress.Loopback, GatewayPort);
            return socket;
        }));
        return new(commands => Checked(() => connection.CallAll(commands)), connection);
    }

    public void Await(Func<string?> missing)
    {
        string? what = null;
        try
        {
            Eventually.AreTrueAsync(() => Task.FromResult(IsDone()), () => what!, Patience).GetAwaiter().GetResult();
        }
        catch (TimeoutException)
        {
            throw new ViolationException(Rule.Progress, what!);
        }

        bool IsDone()
        {
            CheckNodes();
            return (what = missing()) is null;
        }
    }

    public void Dispose()
    {
        foreach (var process in _processes)
            End(process);
        foreach (var disk in _disks)
            disk.DisposeAsync().AsTask().Wait();
        _network.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private static void End(LimitedProcess? process)
    {
        if (process is { HasExited: false })
            process.KillAsync().Wait();
        process?.Watch.Wait();
        process?.DisposeAsync().AsTask().Wait();
    }

    private static bool TryFlip(string path, Random random)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0);
            var offset = file.Position = random.NextInt64(file.Length);
            if (file.ReadByte() is not (> 0 and var stored))
                return false;
            file.Position = offset;
            file.WriteByte((byte)(stored ^ 1));
            return true;
        }
        catch (FileNotFoundException)
        {
            // A snapshot has just replaced it.
            return false;
        }
    }

    private LimitedProcess Launch(int node, string program, string[] arguments) =>
        new(program, arguments, _network.LauncherOf(node + 1), _plan.Scale.MemoryBytes);

    // A connection usually breaks because its node is about to end, which is the better report.
    private T Checked<T>(Func<T> exchange)
    {
        try
        {
            return exchange();
        }
        catch (Exception error) when (error is IOException or SocketException or ShouldAssertException)
        {
            Task.WaitAny([.. _processes.OfType<LimitedProcess>().Select(static p => p.Watch)], ExitPatience);
            CheckNodes();
            throw new ViolationException(Rule.Survival, $"a connection has broken: {error.Message}");
        }
    }

    private void CheckNodes()
    {
        foreach (var (node, process) in _processes.Index())
        {
            if (process is { HasExceeded: true })
                throw new ViolationException(Rule.Limits, $"n{node + 1} has taken {process.PeakBytes >> 20} MiB");
            if (process is { HasExited: true })
                throw new ViolationException(Rule.Survival, $"n{node + 1} has ended");
        }
    }
}
