using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>How many names a connection has subscribed to, of each kind.</summary>
public readonly record struct SubscriptionCounts(int Channels, int Patterns, int ShardChannels);

/// <summary>Whether a connection gets its replies: <c>CLIENT REPLY</c>.</summary>
public enum ReplyMode
{
    /// <summary>They are sent.</summary>
    Sent,

    /// <summary>That to the next command is dropped; the mode of the command that says so.</summary>
    SkipsNext,

    /// <summary>That to this command is dropped.</summary>
    Skips,

    /// <summary>All are dropped.</summary>
    Off,
}

/// <summary>
/// The state of one connection. What lasts only for a batch or a command is in <see cref="BatchState"/> and
/// <see cref="CommandState"/>. The gateway creates it, and after that only the store's turn uses it. The exceptions are
/// <see cref="Closing"/> and <see cref="IsRemembered"/>, which the connection reads once it has its batch back, and
/// <see cref="IsGone"/>, which it writes.
/// </summary>
public sealed partial class ClientSession : ICommandClient
{
    /// <summary>
    /// A client that has only ended its sending may still read, and is answered if that takes no longer. One that has
    /// gone looks the same, and would keep its connection for as long as its command may wait.
    /// </summary>
    private const long MaxMsWithoutClient = 60_000;

    private bool _isGone;

    /// <summary>Creates the session of a connection that was just accepted.</summary>
    /// <param name="id">Unique in the process, and growing.</param>
    /// <param name="address">The client's <c>ip:port</c>.</param>
    /// <param name="localAddress">The <c>ip:port</c> that it connected to.</param>
    /// <param name="connectedAtMs">When, in unix milliseconds.</param>
    public ClientSession(long id, string address, string localAddress, long connectedAtMs)
    {
        Id = id;
        Address = address;
        LocalAddress = localAddress;
        ConnectedAtMs = connectedAtMs;
        LastActiveAtMs = connectedAtMs;
    }

    /// <summary>Unique in the process: <c>CLIENT ID</c>.</summary>
    public long Id { get; }

    /// <summary>The client's <c>ip:port</c>.</summary>
    public string Address { get; internal set; }

    /// <summary>The <c>ip:port</c> that it connected to.</summary>
    public string LocalAddress { get; }

    /// <summary>True if it came through a Unix socket. Both addresses are then <c>path:0</c>.</summary>
    public bool IsOnUnixSocket { get; init; }

    /// <summary>When it connected, in unix milliseconds.</summary>
    public long ConnectedAtMs { get; }

    /// <summary>When its last batch was executed, in unix milliseconds.</summary>
    public long LastActiveAtMs { get; internal set; }

    /// <summary>The name it gave itself; empty without one.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>The user as which it has logged in; <see cref="User.Anonymous"/> before that.</summary>
    public User User { get; internal set; } = User.Anonymous;

    /// <summary>
    /// The name in the certificate that it has shown, where users are known by that; null otherwise.
    /// </summary>
    public string? CertificateName { get; init; }

    /// <summary>Set if the node itself is the client.</summary>
    public NodeJob Job { get; init; }

    /// <summary>True if the client is the program that embeds the node.</summary>
    public bool IsEmbedder { get; init; }

    /// <summary>Set by SYNC: the connection sends an RDB file before it closes.</summary>
    public bool AwaitsRdb { get; internal set; }

    /// <summary>True after <c>REPLCONF rdb-only 1</c>.</summary>
    internal bool WantsRdbOnly { get; set; }

    /// <summary>The client library, as it said with <c>CLIENT SETINFO</c>.</summary>
    public string LibraryName { get; internal set; } = "";

    /// <summary>The library's version.</summary>
    public string LibraryVersion { get; internal set; } = "";

    internal bool IsStackExchangeRedis => LibraryName.StartsWith("SE.Redis", StringComparison.Ordinal);

    /// <summary>True once it has sent PING. Only <see cref="StopNotices"/> reads it.</summary>
    internal bool HasPinged { get; set; }

    /// <summary>Set by <c>CLIENT CAPA redirect</c>. Only filters read it, because a node forwards commands.</summary>
    internal bool FollowsRedirects { get; set; }

    /// <summary>The database that it works on, as <c>SELECT</c> says.</summary>
    public int Database { get; internal set; }

    /// <summary>2, or 3 after <c>HELLO 3</c>.</summary>
    public int RespVersion { get; internal set; } = 2;

    /// <summary>The name of the command that it sent last; null before the first.</summary>
    public string? LastCommand { get; internal set; }

    /// <summary>Whether it gets its replies.</summary>
    public ReplyMode Replies { get; internal set; }

    /// <summary>True once it has sent a blocking command that takes elements. The gateway reads it to stop.</summary>
    public bool IsWorker { get; internal set; }

    /// <summary>
    /// True when it asked to be spared where clients are disconnected to save memory: <c>kv.limits.input</c>.
    /// </summary>
    public bool IsSpared { get; internal set; }

    /// <summary>CLIENT NO-TOUCH: only TOUCH counts as a use of a key.</summary>
    internal bool IgnoresUses { get; set; }

    /// <summary>True once the connection is to be closed, after its replies were sent.</summary>
    public bool Closing { get; internal set; }

    /// <summary>
    /// True once no client reads its replies any more: a command that waits for something need not wait on. Written by
    /// the connection, whenever that is; the store sees it with its next tick.
    /// </summary>
    public bool IsGone
    {
        get => Volatile.Read(ref _isGone);
        set => Volatile.Write(ref _isGone, value);
    }

    /// <summary>Asks the socket whether the client has closed it; null if the transport cannot.</summary>
    public Func<bool>? IsSocketClosed { get; set; }

    /// <summary>Whether a command may wait for so many milliseconds more.</summary>
    internal bool MayWait(long ms) => !IsGone || ms <= MaxMsWithoutClient;

    /// <summary>
    /// True when the store keeps something for the connection that has to go with it: subscriptions, watched keys,
    /// tracking, a stage, a binding, or sessions on other nodes.
    /// </summary>
    public bool IsRemembered => IsListener || Binding is not null
        || Watch is not null || Tracking is not null || Routes is not null || Stage is not null;

    /// <summary>True after KVRESUME.</summary>
    public bool IsResumable => Numbering is not null;

    /// <summary>Null unless it <see cref="IsResumable"/>.</summary>
    internal Numbering? Numbering { get; set; }

    /// <summary>Null unless its writes here leave receipts.</summary>
    internal IReceiptWriter? Receipts => Numbering is { } numbering ? numbering.Receipts : Remote?.Receipts;

    /// <summary>The binding that its last KVRESUME has made on this node; null for none.</summary>
    internal Binding? Binding { get; set; }

    /// <summary>
    /// Set when the connection has changed a subscription, script or setting that peers must know. Its replies and its
    /// forwarded commands wait until this is over.
    /// </summary>
    public IAnnouncement? Announcement { get; set; }

    /// <summary>Where messages of channels go; null for a connection that is sent nothing but replies.</summary>
    public PushQueue? Pushes { get; init; }

    /// <summary>How many channels, patterns and shard channels it has subscribed to.</summary>
    public SubscriptionCounts Subscriptions { get; private set; }

    /// <summary>
    /// True while it has subscribed to anything. Other threads may read it, and what they read may be a moment old.
    /// </summary>
    public bool IsSubscribed { get; private set; }

    /// <summary>True once it has sent MONITOR: it is told of every command.</summary>
    public bool IsMonitor { get; internal set; }

    /// <summary>True while it is sent what it does not ask for each time.</summary>
    public bool IsListener => IsSubscribed || IsMonitor;

    /// <summary>
    /// Whether it subscribed with lines of text, and is sent messages as such. They would mislead one that speaks RESP.
    /// </summary>
    internal bool TakesText { get; set; }

    /// <summary>How its messages are written.</summary>
    internal ReplyFormat PushFormat => TakesText ? ReplyFormat.Text : Format;

    /// <summary>The bytes that its open transaction is charged.</summary>
    public long QueuedBytes => Transaction?.Bytes ?? 0;

    /// <summary>True from WATCH or MULTI to the end of the transaction.</summary>
    public bool IsInTransaction => Transaction is not null || Watch is not null;

    /// <summary>The commands that it has sent since MULTI; null outside of a transaction.</summary>
    internal Transaction? Transaction { get; set; }

    /// <summary>Set and cleared by <see cref="Stages"/>.</summary>
    internal Stage? Stage { get; set; }

    /// <summary>The keys that it watches; null for none.</summary>
    internal Watch? Watch { get; set; }

    /// <summary>The marks with which its next WATCH was answered on another connection; null for none.</summary>
    internal byte[]? EarlierMarks { get; set; }

    /// <summary>Its options of CLIENT TRACKING; null while tracking is off.</summary>
    internal TrackingState? Tracking { get; set; }

    /// <summary>
    /// The number of the last mutation when it was answered last: its own are not behind that, nor any that it has
    /// read.
    /// </summary>
    internal long KnownNumber { get; set; }

    /// <summary>How many voters stand behind what it reads and writes.</summary>
    public ConsistencyLevels Levels { get; private set; }

    /// <inheritdoc cref="ConsistencyLevels.Preferred"/>
    internal ConsistencyLevels PreferredLevels { get; private set; }

    /// <summary>True if a command of its current batch has run in the leader's order.</summary>
    public bool HasUsedLeader => Batch.HasUsedLeader;

    /// <summary>True if a reply of its current batch may show the leader's writes.</summary>
    public bool HasLeadersData => Batch.HasLeadersData;

    /// <summary>The levels with which connections begin: <c>kv.consistency</c>.</summary>
    public ConsistencyLevels DefaultLevels
    {
        get;
        init => (field, Levels, PreferredLevels) = (value, value, value.Preferred);
    }

    /// <summary>Its state on other nodes; null until a command is sent to one.</summary>
    internal IRoutes? Routes { get; set; }

    /// <summary>Set if it runs the commands of a connection of another node.</summary>
    internal IRemoteSession? Remote { get; init; }

    /// <summary>True if its request is above level leader, and so runs in a round.</summary>
    internal bool IsInRounds => Remote is { IsInRounds: true };

    /// <summary>For a group's part of a command on all keys: the ranges that the group must serve.</summary>
    internal KeyRegion ExpectedRegion { get; set; }

    /// <summary>How often other nodes have handed its current command back.</summary>
    internal Bounces Bounces { get; set; }

    /// <summary>Set by <c>KVCLUSTER FORWARD</c>: cluster mode does not apply to its commands. RESET keeps it.</summary>
    public bool WantsForwarding { get; set; }

    /// <summary>For a client of the Sentinel port, how far that is above the gateway's; otherwise 0.</summary>
    public int SentinelOffset { get; set; }

    /// <summary>For a client of a separate TLS port, how far such ports are above those that nodes advertise.</summary>
    public int PortShift { get; set; }

    /// <summary>Its writes that ran on other nodes of this group.</summary>
    internal ForwardedWrites ForwardedWrites => field ??= new ForwardedWrites();

    /// <summary>The levels that its client has asked for; they stay whatever user it becomes.</summary>
    internal ChosenLevels Chosen { get; set; }

    IContinuation? ICommandClient.Continuation { get => Continuation; set => Continuation = value; }

    bool ICommandClient.IsPart => !ExpectedRegion.IsEmpty;

    bool ICommandClient.ReadsAtLevelOne => PreferredLevels.Read == ConsistencyLevel.One;

    // Neither a round's draft nor a read that its barrier has admitted can wait.
    bool ICommandClient.MayRunInSlices(CommandSpec spec) => !IsInRounds && (Batch.Read is null || !spec.HasKeys);

    /// <summary>Takes the levels that its client has chosen, else that of its user, else those of the node.</summary>
    internal void UpdateLevels()
    {
        var levels = (User.Rules.NamedLevel is { } level ? Chosen.Or(level) : Chosen).Over(DefaultLevels);
        if (levels != Levels)
            (Levels, PreferredLevels) = (levels, levels.Preferred);
    }

    /// <summary>
    /// Sets back all that a client can choose for its connection, but for the library that it told: RESET.
    /// </summary>
    internal void Reset()
    {
        RespVersion = 2;
        User = User.Anonymous;
        Name = "";
        Replies = ReplyMode.Sent;
        (IsSpared, IgnoresUses) = (false, false);
        Chosen = default;
    }

    internal ReplyFormat Format => RespVersion == 3 ? ReplyFormat.Resp3 : ReplyFormat.Resp2;

    /// <summary>
    /// Puts its pending messages before the reply that has just begun, unless an invalidation could overtake the data
    /// that it invalidates.
    /// </summary>
    internal void MovePushesTo(ReplyWriter reply)
    {
        var hasRead = Continuation is { HasRead: true } || Routes is { HasRead: true };
        if (Tracking is null || !hasRead)
            Pushes?.MoveTo(reply);
    }

    /// <summary>Makes its next EXEC fail, because its keys are not watched.</summary>
    internal void LoseWatch()
    {
        Watch ??= new Watch();
        Watch.IsLost = true;
    }

    /// <summary>Notes what it has subscribed to.</summary>
    internal void Subscribed(SubscriptionCounts subscriptions)
    {
        Subscriptions = subscriptions;
        IsSubscribed = subscriptions != default;
    }
}
