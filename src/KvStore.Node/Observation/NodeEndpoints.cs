using System.Net;
using KvStore.Commands.Views;
using KvStore.Node.Disk;
using KvStore.Node.Observation;

namespace KvStore.Node;

/// <summary>
/// Where a node listens, how far its start is, and what its store says of itself. Written by the node; read by anyone.
/// </summary>
public sealed class NodeEndpoints
{
    /// <summary>
    /// How long a node drains before it stops: enough for short jobs. With the gateway's waits, it stays within the
    /// 10 s that Docker gives a process.
    /// </summary>
    internal static readonly TimeSpan WorkersPatience = TimeSpan.FromSeconds(2);

    private IPEndPoint? _gateway;
    private IPEndPoint? _encrypted;
    private ILocalGateway? _local;
    private double _recovered = -1;
    private NodeStatus? _status;
    private bool _isStopping;
    private bool _isDraining;
    private Action? _shutdownRequested;

    /// <summary>The gateway; null until it is bound, and where there is none.</summary>
    public IPEndPoint? Gateway
    {
        get => Volatile.Read(ref _gateway);
        internal set => Volatile.Write(ref _gateway, value);
    }

    /// <summary>The gateway's port for TLS where it has one of its own; null otherwise.</summary>
    public IPEndPoint? Encrypted
    {
        get => Volatile.Read(ref _encrypted);
        internal set => Volatile.Write(ref _encrypted, value);
    }

    /// <summary>The path of the gateway's Unix socket, once it is bound; null for none.</summary>
    public string? UnixSocket { get; internal set; }

    /// <summary>The gateway for callers in this process; null until it is bound, and where there is none.</summary>
    public ILocalGateway? Local
    {
        get => Volatile.Read(ref _local);
        internal set => Volatile.Write(ref _local, value);
    }

    /// <summary>
    /// How much of the data folder has been read, from 0 to 1; −1 before that begins and where there is none.
    /// </summary>
    public double Recovered
    {
        get => Volatile.Read(ref _recovered);
        internal set => Volatile.Write(ref _recovered, value);
    }

    /// <summary>What the store said last; null until it has begun.</summary>
    public NodeStatus? Status
    {
        get => Volatile.Read(ref _status);
        internal set => Volatile.Write(ref _status, value);
    }

    /// <summary>Set by a test before it ends the node, which then leaves its log as a crash would.</summary>
    internal bool IsCrashing { get; set; }

    /// <summary>Completed by the owner when the stop may no longer wait for clients or peers.</summary>
    internal TaskCompletionSource OutOfTime { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// True from the moment in which the node was told to stop: it sends its clients to the others.
    /// </summary>
    public bool IsStopping
    {
        get => Volatile.Read(ref _isStopping);
        internal set => Volatile.Write(ref _isStopping, value);
    }

    /// <summary>Set by an owner that waits for a change of <see cref="Status"/>, and cleared by the store.</summary>
    internal bool IsStatusWanted
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>True while the gateway of a stopping node serves its connections until it has closed them.</summary>
    internal bool IsClosing
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>True once the node, about to stop, gives the workers of job queues no more jobs.</summary>
    internal bool IsDraining
    {
        get => Volatile.Read(ref _isDraining);
        set => Volatile.Write(ref _isDraining, value);
    }

    /// <summary>Reads the state of the scheduled backups, on any thread. Set by whoever takes them.</summary>
    public Func<BackupFigures> Backups
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = static () => BackupFigures.None;

    /// <summary>Reads the state of the archive, on any thread. Set by whoever uploads it.</summary>
    public Func<ArchiveFigures> Archive
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = static () => ArchiveFigures.None;

    /// <summary>For whoever uploads the archive.</summary>
    public ArchiveLink ArchiveLink { get; } = new();

    /// <summary>Writes the reply of SYNC. Set by an owner that can export.</summary>
    public Func<Stream, Task>? SendRdb
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Saves the RDB file of <c>kv.rdb</c>. Set by an owner that can export.</summary>
    public IRdbSaves? Rdb
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Set by an owner whose stop may take long. The store then syncs its log at each tick.</summary>
    public bool IsSyncWanted
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Lets the workers of job queues finish, as the first step of a stop does. Set by the gateway.</summary>
    public Func<Task> DrainWorkers { get; internal set; } = static () => Task.CompletedTask;

    /// <summary>The node's data folder; null if it is not durable.</summary>
    public string? DataFolder { get; internal init; }

    /// <summary>The remoting address, <c>host:port</c>.</summary>
    public string Remoting { get; internal set; } = "";

    /// <summary>Completed by the store of a spare, with the group that it should join.</summary>
    internal TaskCompletionSource<string> Placed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Set by the node's owner, and called by the store for SHUTDOWN.</summary>
    internal Action? ShutdownRequested
    {
        get => Volatile.Read(ref _shutdownRequested);
        set => Volatile.Write(ref _shutdownRequested, value);
    }
}
