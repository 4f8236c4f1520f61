using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>Real processes. Each has a network namespace, a tmpfs as its disk, and a watched resident size.</summary>
internal sealed class ProcessSite : ISite
{
    private const int GatewayPort = 6100;
    private const int WebPort = 8080;

    /// <summary>It only ends a run that would hang.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ExitPatience = TimeSpan.FromSeconds(10);

    private readonly Plan _plan;
    private readonly RoutedNetwork _network;
    private readonly MountedFolder[] _disks;
    private readonly LimitedProcess?[] _processes;
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public ProcessSite(Plan plan)
    {
        (_plan, _network, _processes) = (plan, new(plan.Nodes), new LimitedProcess[plan.Nodes]);
        _disks = [.. _processes.Select((_, node) => MountedFolder.CreateAsync($"size={plan.DiskOf(node)}").Result)];
    }

    public static bool IsPermitted => MountedFolder.IsPermitted && RoutedNetwork.IsPermitted;

    /// <summary>A folder for backups and exports, which is on no node's disk.</summary>
    public string Folder { get; } = DataFolders.Next();

    public string Logs => string.Concat(_processes.Select(static process => $"\n\n{process?.LastOutput}"));

    public TimeSpan Elapsed => _clock.Elapsed;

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

    public long FillDisk(int node, long freeBytes)
    {
        var zeros = new byte[1 << 16];
        var disk = new DriveInfo(_disks[node].Path);
        using var file = new FileStream(ForeignFileOf(node), FileMode.Append, FileAccess.Write, FileShare.None, 0);
        while (disk.AvailableFreeSpace > freeBytes)
            file.Write(zeros);
        return file.Length;
    }

    public void ClearDisk(int node) => File.Delete(ForeignFileOf(node));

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
        var connection = new RedisConnection(Checked(() => Open(node, GatewayPort)));
        return new(commands => Checked(() => connection.CallAll(commands)), connection);
    }

    /// <summary>Sends a request to a node's gateway, and saves all that comes until the node closes.</summary>
    public void SaveReplies(int node, string requests, string path) => Checked(() =>
    {
        using var connection = new NetworkStream(Open(node, GatewayPort), ownsSocket: true);
        using var file = File.Create(path);
        connection.Write(Encoding.Latin1.GetBytes(requests));
        connection.CopyTo(file);
        return file.Length;
    });

    /// <summary>Sends a request to the API of a node's console, and saves the body of the response.</summary>
    /// <param name="node">The node.</param>
    /// <param name="route">Such as <c>backup</c>.</param>
    /// <param name="json">The body of a POST; null for a GET.</param>
    /// <param name="path">The file.</param>
    public HttpStatusCode SaveResponse(int node, string route, string? json, string path) => Checked(() =>
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, _) => new(new NetworkStream(Open(node, WebPort), ownsSocket: true)),
        };
        using var client = new HttpClient(handler) { Timeout = Patience };
        using var request = new HttpRequestMessage(
            json is null ? HttpMethod.Get : HttpMethod.Post, $"http://localhost:{WebPort}/api/v1/{route}");
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = client.Send(request, HttpCompletionOption.ResponseHeadersRead);
        using var file = File.Create(path);
        response.Content.ReadAsStream().CopyTo(file);
        return response.StatusCode;
    });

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
        new(program, arguments, _network.LauncherOf(node + 1), _plan.MemoryOf(node));

    private string ForeignFileOf(int node) => Path.Combine(_disks[node].Path, "foreign");

    private Socket Open(int node, int port)
    {
        var socket = _network.SocketOn(node + 1);
        socket.ReceiveTimeout = socket.SendTimeout = (int)Patience.TotalMilliseconds;
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    // A connection usually breaks because its node is about to end, which is the better report.
    private T Checked<T>(Func<T> exchange)
    {
        try
        {
            return exchange();
        }
        catch (Exception error)
            when (error is IOException or SocketException or HttpRequestException or ShouldAssertException)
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
