using KvStore.Serving.Sessions;

namespace KvStore.Serving.Views;

/// <summary>One member of the cluster, as <c>CLUSTER INFO</c> lists it.</summary>
/// <param name="Name">The node's configured name.</param>
/// <param name="Address">Where its peers reach it, <c>host:port</c>.</param>
/// <param name="Status">Its membership status, in lower case (<c>up</c>, <c>leaving</c>, …).</param>
/// <param name="IsReachable">False while the failure detector of this node has given it up.</param>
public sealed record ClusterMemberInfo(string Name, string Address, string Status, bool IsReachable);

/// <summary>
/// What commands ask about the process around the replica. Called on the store's turn only, so an implementation
/// owned by the store needs no lock; what other threads keep (clients, members) it hands out as a snapshot.
/// </summary>
public interface IServerInfo
{
    /// <summary>True until the data set is complete: most commands answer <c>LOADING</c>.</summary>
    bool Loading { get; }

    /// <summary>
    /// True once the node was told to stop: it sends its clients to the other nodes. Asked once for each batch.
    /// </summary>
    bool Stopping => false;

    /// <summary>True in the first part of <see cref="Stopping"/>, which still serves open connections.</summary>
    bool Closing => false;

    /// <summary>True in the rest of <see cref="Stopping"/>, in which the node executes nothing more.</summary>
    bool Closed => Stopping && !Closing;

    /// <summary>
    /// True from shortly before <see cref="Stopping"/>, if clients need time: blocking commands take nothing more.
    /// </summary>
    bool Draining => false;

    /// <summary>
    /// Why commands that may change the data are refused, as a whole error line with its code (<c>MISCONF …</c>); null
    /// while they are not. Reads go on. Asked once for each batch.
    /// </summary>
    string? WriteRefusal { get; }

    /// <summary>True if FLUSHALL is exempt from that, because it is the last way to make room on a full disk.</summary>
    bool TakesFlush => false;

    /// <summary>
    /// Keeps lines of settings for the next start; called on any thread, and throws as files do. Null where the node
    /// was started without a file.
    /// </summary>
    Action<IReadOnlyList<string>>? KeepSettings => null;

    /// <summary>Asks the node's owner to stop it, and returns at once. Null if the owner does not allow that.</summary>
    Action? RequestShutdown => null;

    /// <summary>Whether a connection can send the RDB file of SYNC.</summary>
    bool CanSendRdb => false;

    /// <summary>Whether the node presents itself as a node of Redis Cluster; <c>kv.gateway.cluster-mode</c>.</summary>
    bool IsClusterMode => false;

    /// <summary>The file of ACL SAVE and ACL LOAD; null for none.</summary>
    IUsersFile? UsersFile => null;

    /// <summary>Tells the operator that CONFIG SET has accepted a directive that has no effect.</summary>
    void OnDirectiveIgnored(string name)
    {
    }

    /// <summary>The version of this program.</summary>
    string Version { get; }

    /// <summary>40 hexadecimal digits, random per process start.</summary>
    string RunId { get; }

    /// <summary>The node's configured name.</summary>
    string NodeName { get; }

    /// <summary>The port that clients connect to.</summary>
    int TcpPort { get; }

    /// <summary>The process id.</summary>
    int ProcessId { get; }

    /// <summary>When the process started, in unix milliseconds.</summary>
    long StartedAtMs { get; }

    /// <summary>Milliseconds from the start until the data set was complete; −1 until then.</summary>
    long LoadingMs { get; }

    /// <summary>Now, in unix microseconds: <c>TIME</c>.</summary>
    long NowMicroseconds { get; }

    /// <summary>Memory in use, in bytes.</summary>
    long UsedMemoryBytes { get; }

    /// <summary>The most that it was, as far as it was looked at.</summary>
    long PeakMemoryBytes { get; }

    /// <summary>
    /// Whether expired keys are looked for, or only found when they are read. For tests: the data are the same.
    /// </summary>
    bool SweepsExpired { get; set; }

    /// <summary>Connections accepted since the start.</summary>
    long ConnectionsReceived { get; }

    /// <summary>The connections there are.</summary>
    IReadOnlyCollection<ClientSession> Clients { get; }

    /// <summary>The members of the cluster, this node included.</summary>
    IReadOnlyCollection<ClusterMemberInfo> Members { get; }

    /// <summary>
    /// Closes a connection at once, whatever it does, and takes it off <see cref="Clients"/>. Not for the one that
    /// asks, which is to get its reply first.
    /// </summary>
    void Disconnect(ClientSession client);

    /// <summary>
    /// Called at the end of each section of INFO but <c>replication</c>, in lower case, to add fields of the node's
    /// own.
    /// </summary>
    void AppendInfo(string section, InfoText info);

    /// <summary>An executor threw. The client got <c>ERR internal error</c>; this is the place to log why.</summary>
    void OnExecutorFailure(string command, Exception error);

    /// <summary>A command was executed that administers the node; its secrets are left out.</summary>
    void OnAdministered(ClientSession session, string command)
    {
    }
}
